package controller

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// Expire asks to replace the published terms of a lost node by what is left of them, so
// that a later DC does not wait for the same evidence again.
type Expire struct {
	Node string
	Rest exclusion.Terms
}

func (Expire) effect() {}

// Exclusion takes the rules of the configuration and the terms that the nodes have
// published. Neither is modified.
func (m *Machine) Exclusion(rules *exclusion.Rules, terms map[string]exclusion.Terms) {
	m.noteRemovals(rules)
	m.rules, m.terms = rules, terms
	m.confirmHandOver()
}

// Attributes returns the transient attributes of this node.
func (m *Machine) Attributes() map[string]string { return maps.Clone(m.attrs) }

// Unproven returns what a lost node may still be running, as far as this node knows.
func (m *Machine) Unproven(node string) exclusion.Terms {
	t := m.terms[node]
	rest := exclusion.Terms{Serial: t.Serial, Incarnation: t.Incarnation, View: t.View, Left: t.Left, Assumed: t.Assumed}
	// A node that left in order counts as down, but what it left running still runs.
	down := m.fences.IsDown(node) && m.fences.Down[node] > t.View && !t.Left || m.fences.FencedAfter(node, t.View)
	if !t.Binding() || down || !slices.Contains(m.view.Lost, node) || m.dc != nil && slices.Contains(m.dc.gate.fenced, node) {
		return rest
	}
	expiredFor := time.Duration(0)
	if m.dc != nil && !m.dc.gate.expired.IsZero() {
		expiredFor = m.now.Sub(cmp.Or(m.dc.gate.since[node], m.dc.gate.expired))
	}
	rest.Mode, rest.Holds, rest.ByStop, rest.Runs = t.Mode, maps.Clone(t.Holds), t.ByStop, t.Runs
	maps.DeleteFunc(rest.Holds, func(_ string, hold time.Duration) bool {
		// Each half of a pair has quorum, so "ignore" changes nothing there.
		return exclusion.Passed(hold, expiredFor) || hold == exclusion.Ignored && m.view.Apart
	})
	return rest
}

// unbounded reports whether no passing of time shows that a lost node runs nothing.
func (m *Machine) unbounded(node string) bool {
	return m.Unproven(node).Longest() >= exclusion.Unbounded
}

// takesOver reports whether an action has to wait for lost nodes. Agents choose the
// instance to promote when they are notified, so the old primary must be gone by then.
func takesOver(a *pengine.GraphAction) bool {
	return Gated(a.Operation) || a.Operation == "notify" && a.Param("CRM_meta_notify_type") == "pre" && a.Param("CRM_meta_notify_operation") == "promote"
}

// waitsAtGate reports whether an operation needs evidence about other nodes first.
func (m *Machine) waitsAtGate(a *pengine.GraphAction) bool {
	if a.Operation == lrmcore.Incoming { // it starts nothing, and the fencing that it would wait for comes after it
		return false
	}
	a = cmp.Or(m.dc.lateProbes[a.ID], a)
	_, deferred := m.dc.deferred[a.ID]
	return m.incomingAt(a) || deferred && len(m.view.Lost)+len(m.dc.unstopped) > 0 || m.awaitsUnheard(a) ||
		takesOver(a) && (len(m.view.Lost)+len(m.view.Absent) > 0 || m.unstoppedBefore(a).node != "" || m.stuckNeighbour(a) != "" || m.rival(a).node != "")
}

// blocker returns a function that names the node for which an action waits although all lost
// leases are over, or "".
func (m *Machine) blocker() func(*pengine.GraphAction) string {
	unproven, edited := make([]exclusion.Terms, len(m.view.Lost)), make([][]outdated, len(m.view.Lost))
	for i, node := range m.view.Lost {
		unproven[i] = m.Unproven(node)
		edited[i] = m.outdatedOnLost(node, unproven[i])
	}
	holder := func(a *pengine.GraphAction) string {
		for i, t := range unproven {
			node := m.view.Lost[i]
			switch {
			case !t.Binding(), m.endsBegunMigration(a), m.stopsGuestOfOther(a, node):
			case isFencing(a):
				if a.Node == node && t.Longest() > 0 {
					return node
				}
			case a.Primitive != nil && m.rules.Waits(t, cib.BaseID(a.Primitive.ID), promotes(a)):
				return node
			case slices.ContainsFunc(edited[i], func(o outdated) bool { return m.waitsFor(a, o) }):
				return node
			}
		}
		return m.unstoppedBefore(a).node
	}
	heldBack := sync.OnceValue(func() map[int]string { return m.heldBack(holder) })
	return func(a *pengine.GraphAction) string {
		a = cmp.Or(m.dc.lateProbes[a.ID], a)
		if _, deferred := m.dc.deferred[a.ID]; (deferred || interrupts(a)) && !m.incomingAt(a) {
			return heldBack()[a.ID]
		}
		switch node := holder(a); {
		case node != "":
			return node
		case a.Primitive == nil:
			return ""
		case m.incomingAt(a):
			return m.migratingFrom(a.Primitive.ID)
		}
		return cmp.Or(m.stuckNeighbour(a), m.rival(a).node)
	}
}

// expireRetry is how long the DC waits before it records the same evidence again.
const expireRetry = 2 * time.Second

// evidenceTick releases the actions whose evidence has come, and records that evidence.
func (m *Machine) evidenceTick() {
	g := &m.dc.gate
	m.dropReleased()
	if len(g.blocked) > 0 {
		blocker := m.blocker()
		g.blocked = slices.DeleteFunc(g.blocked, func(a *pengine.GraphAction) bool {
			free := blocker(a) == ""
			if free {
				g.held = append(g.held, a)
			}
			return free
		})
	}
	due := !m.now.Before(g.recordAt) && !m.view.Apart // a change by one half of a pair would be a conflict
	for _, node := range m.view.Lost {
		t, rest := m.terms[node], m.Unproven(node)
		if n := m.dc.byName(node); (len(rest.Holds) > 0 || n != nil && len(n.unreleased) > 0) && g.expired.IsZero() && !g.outstanding && len(g.held) == 0 {
			g.outstanding = true // holds count from the first certificate
			m.do(Certify{m.view.Instance})
		}
		if due && (t.Unrecorded || rest.Mode != t.Mode || len(rest.Holds) != len(t.Holds)) {
			g.recordAt = m.now.Add(expireRetry)
			m.do(Expire{node, rest})
		}
	}
}

// relax frees actions from the fencing of a lost node where its published deadlines are
// evidence enough. The gate still holds each until its own deadline.
func (m *Machine) relax(g *pengine.Graph) {
	modes := map[int]exclusion.Mode{}
	for _, a := range g.Actions {
		if isFencing(a) && slices.Contains(m.view.Lost, a.Node) && !m.view.Apart {
			modes[a.ID] = m.terms[a.Node].Mode
		}
	}
	if len(modes) == 0 {
		return
	}
	for _, a := range g.Actions {
		if a.Kind != pengine.RscOp || a.Primitive == nil || !Gated(a.Operation) {
			continue
		}
		id := cib.BaseID(a.Primitive.ID)
		a.Inputs = slices.DeleteFunc(slices.Clone(a.Inputs), func(input int) bool {
			return modes[input] == exclusion.ByDeadline || modes[input] == exclusion.ByDevice && m.rules.Resources[id].Plain()
		})
	}
}

// toConfigure yields the nodes that need an entry in the configuration: the members, and the
// other half of a fenced pair even if it never joined, because it has a quorum of its own. So does
// a lost node that may still run something: without an entry it is neither shown nor fenced.
func (m *Machine) toConfigure(yield func(name string) bool) {
	for _, mem := range m.view.Members {
		if !yield(mem.Name) {
			return
		}
	}
	if m.view.Apart && m.rules != nil && m.rules.Fencing && (m.rules.Device || m.rules.Watchdog) {
		slices.Values(m.view.Lost)(yield)
		return
	}
	for _, node := range m.view.Lost {
		if m.read().ids[node] == "" && m.mayStillRun(node) && !yield(node) {
			return
		}
	}
}

// mayStillRun reports whether a lost node is known to have had something that it has not released.
func (m *Machine) mayStillRun(node string) bool {
	n := m.dc.byName(node)
	return n != nil && (m.Unproven(node).Longest() > 0 || slices.ContainsFunc(n.unreleased, func(rsc *cib.Element) bool { return !isUnknown(rsc) }))
}

// doubt drops what is believed about lost nodes where their terms are newer. A node that
// asked to leave and was lost before its stops were done is not down.
func (m *Machine) doubt(v ccm.View) {
	for _, node := range v.Lost {
		t := m.terms[node]
		if t.Binding() && !t.Left {
			m.fences.Leaves(node, false)
		}
		if m.fences.Down[node] <= t.View {
			delete(m.fences.Down, node)
		}
		// A node that has published terms in a later view has outlived what a device reported.
		if s := m.shot[node]; t.Incarnation > s.life || s.view > 0 && t.View > s.view {
			delete(m.shot, node)
		}
	}
}

// absence is the nodes that were missing when this node gained its quorum. They may be
// booting, or behind the switch that has just come back, and are not fenced at once.
type absence struct {
	quorate bool
	nodes   []string
	until   time.Time
}

func (m *Machine) noteAbsence(v ccm.View) {
	a := &m.absence
	switch {
	case !v.Quorum:
		a.quorate = a.quorate && v.Event == eventFlux
	case a.quorate:
		a.nodes = slices.DeleteFunc(a.nodes, func(node string) bool { return v.Has(node) && !slices.Contains(v.Absent, node) })
	case a.until.IsZero():
		*a = absence{true, slices.Concat(v.Lost, v.Absent), m.now.Add(m.cfg.Initdead)}
	default:
		*a = absence{true, slices.Concat(v.Lost, v.Absent), m.now.Add(min(m.cfg.Deadtime, m.cfg.Initdead))}
	}
}

// reprieve is how long a lost node still has to turn up before a device fences it.
func (m *Machine) reprieve(node string) time.Duration {
	if m.view.Apart || !slices.Contains(m.absence.nodes, node) {
		return 0
	}
	return m.absence.until.Sub(m.now)
}
