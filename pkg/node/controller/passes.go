package controller

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// The policy engine plans as Pacemaker's does, and knows nothing of leases, deadlines, edits or commands in flight.
// This file lists all that the DC does to its input and to its graph, in order. Each pass explains itself where it is defined.

// plannerInput returns the document for the policy engine.
func (m *Machine) plannerInput() *cib.Element {
	// These two change the DC's own record, from which the document is made.
	m.blockStops() // a failed stop that fencing would not help blocks its resource
	m.reprobe()    // what may have been moved by hand in maintenance is probed again
	root := m.Document()
	for _, pass := range []func(*cib.Element) *cib.Element{
		// 1. Histories. The first pass comes first because the others must see only those of members.
		forPlanning,            // lost nodes lose theirs: the gate waits for those nodes
		m.restartRenamedMounts, // a file system that is mounted under two names is restarted with its dependants
		m.sparePrimaries,       // a doubtful primary does not get the working one demoted
		m.askForRoles,          // a service that was made promotable is probed for its role

		// 2. Constraints, which follow from the histories as they are now.
		m.pinMigrations, // a half-migrated guest may run only on its target
		m.banStrays,     // a copy that was found beside a lost owner ends

		// 3. Absent members are taken out last, because the passes above look at all members.
		m.withoutAbsent,
	} {
		root = pass(root)
	}
	return root
}

// graphFor returns the graph to carry out for a decision, or nil if the policy engine has to decide again. Work that an
// earlier transition has left unfinished takes the place of the decision, the most urgent first: it changes what was decided from.
func (m *Machine) graphFor(answer Decision) *pengine.Graph {
	d, g := m.dc, answer.Graph
	if len(m.view.Absent) > 0 { // nothing but quick addresses starts, so few of the passes apply
		if m.rules != nil {
			m.relax(g)
			m.afterEdits(g)
			m.afterRemovals(g)
		}
		m.onlyQuickStarts(g)
		return g
	}
	if announcements := m.onlyAnnouncements(g); announcements != nil { // the target of a migration must hold the guest
		d.finishing = true
		return announcements
	}
	if d.finishing = m.interruptsMigration(g); d.finishing {
		m.info("tengine", "a migration that has begun is finished first, and the policy engine decides again afterwards")
		return m.onlyMigrations(g)
	}
	if d.pins.dropUseless(g) {
		return nil
	}
	if why := m.unwanted(g); why != "" {
		m.info("tengine", "%s is in flight and changes what was decided from: what is tied to it waits, and the policy engine decides again when its result is known", why)
	}
	if owed := m.onlyNotifications(g); owed != nil {
		d.finishing = true
		return owed
	}
	d.devices = answer.Devices
	if answer.confined != nil {
		d.confined = *answer.confined
	}
	d.fencesSelf = slices.ContainsFunc(g.Actions, func(a *pengine.GraphAction) bool { return takesDown(a) && a.Node == m.cfg.Self })
	d.locks = slices.ContainsFunc(g.Actions, func(a *pengine.GraphAction) bool { return a.ShutdownLock > 0 })
	for _, pass := range m.graphPasses(*cmp.Or(answer.ties, new(map[string]pengine.Ties))) {
		if m.rules != nil || !pass.needsRules {
			pass.apply(g)
		}
	}
	return g
}

// graphPass changes a graph, or notes something of it. There are no rules before the first configuration has been read.
type graphPass struct {
	apply      func(*pengine.Graph)
	needsRules bool
}

// graphPasses returns the passes over the graph of a decision.
func (m *Machine) graphPasses(ties map[string]pengine.Ties) []graphPass {
	const always, withRules = false, true
	return []graphPass{
		// 1. Drop the waits for fencing that are not needed. This comes first so that it cannot undo an ordering of step 3.
		{m.relax, always},         // a lost node's deadlines are evidence enough
		{m.goOnMigrating, always}, // a begun migration does not wait for a third node

		// 2. Complete the stops, because step 3 orders other actions after them.
		{m.keepTimeouts, withRules},  // a removed resource keeps its timeouts
		{m.endMigrations, withRules}, // the target of an unfinished migration gets a stop
		{m.stopAsStarted, withRules}, // an instance stops under the name with which it runs

		// 3. Add orderings. One that would close a loop is left out, so the earlier pass wins.
		{ProbeFirst, always},          // a promotion follows the probes
		{m.keepStopOrder, withRules},  // removed resources stop in their former order
		{m.afterEdits, withRules},     // what was added or changed follows the stop of what was removed or changed
		{m.afterRemovals, withRules},  // a service with two names stops under the old one first
		{m.afterUnmounts, withRules},  // a file system follows the others on its device
		{m.afterFencing, withRules},   // a takeover follows the fencing of a node without deadlines
		{m.delayShutdowns, withRules}, // a leaving node waits for what its history does not show

		// 4. Keep a service working while its start elsewhere has to wait. That follows from all the orderings above.
		{m.postponeStops, withRules},

		// 5. Add what directly precedes a start. Step 4 would take these stops for the end of a service, and
		// hurry what they follow. A probe copies the orderings of its start, which are final now.
		{m.stopOutsideCopies, withRules}, // a copy that was started by hand is stopped
		{m.probeBeforeGuests, withRules}, // a guest that may have arrived is looked for

		// 6. Bring the status and the fencing under way in line with the graph. These do not change it.
		{m.explainRivals, withRules},                     // the status says why a start waits for another instance
		{m.noteFailedStops, always},                      // for which failed stops members are fenced
		{m.spare, always},                                // fencing that is no longer wanted is given up
		{func(*pengine.Graph) { m.supersede() }, always}, // a call of an edited device no longer counts
		{m.unwait, always},                               // nor is such fencing shown as pending

		// 7. Fit the graph to the commands in flight. This comes last because it leaves out all that is ordered after them.
		{m.resumeFirst, always}, // migrations under way count for the limits
		{func(g *pengine.Graph) { m.withoutAwaited(g, ties) }, always}, // what is tied to an awaited command is planned later
	}
}
