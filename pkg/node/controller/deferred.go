package controller

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// A stop or demotion is deferred if it only begins the move or restart of a resource that works. It
// waits for the same evidence as the start or promotion, and the resource goes on serving meanwhile.

// postponeStops notes which stops of a graph wait, and for what.
func (m *Machine) postponeStops(g *pengine.Graph) {
	m.dc.deferred = m.deferStops(g)
	m.dc.canWait = m.canWait(g, m.dc.deferred)
}

// deferStops orders such actions after the fencing that their start waits for. It returns them by
// their IDs, each with that start, or with nil if only the end of leases is worth waiting for.
func (m *Machine) deferStops(g *pengine.Graph) map[int]*pengine.GraphAction {
	if len(m.view.Lost)+len(m.dc.unheard)+len(m.dc.unstopped) == 0 && !slices.ContainsFunc(g.Actions, takesDown) {
		return nil
	}
	deferred := m.resumptions(g)
	addPreparations(g, deferred)
	failed := m.failedInstances(g)
	m.detachLocalFailures(g, deferred, failed)
	urgent := Ancestors(g, m.urgent(g, deferred, failed))
	for _, a := range g.Actions {
		if deferred[a.ID] == nil || !urgent[a.ID] {
			continue
		}
		delete(deferred, a.ID)
		// What is served without quorum stays also on a node that is leaving.
		if m.rules.Resources[cib.BaseID(a.Primitive.ID)].Serves {
			deferred[a.ID] = nil
		}
	}
	for _, fence := range g.Actions {
		if !takesDown(fence) {
			continue
		}
		for _, a := range m.waitingWith(g, deferred, []int{fence.ID}) {
			a.Inputs = append(slices.Clone(a.Inputs), fence.ID)
		}
	}
	return deferred
}

// waitingWith returns the deferred stops whose start waits for some actions. It leaves out those
// that would hold up the start of another service, which is down and does not wait for these actions.
func (m *Machine) waitingWith(g *pengine.Graph, deferred map[int]*pengine.GraphAction, awaited []int) []*pengine.GraphAction {
	if len(awaited) == 0 || len(deferred) == 0 {
		return nil
	}
	next := Successors(g)
	waits := Reachable(next, awaited)
	var stops, recoveries []int
	for stop, start := range deferred {
		if start != nil && waits[start.ID] && !waits[stop] {
			stops = append(stops, stop)
		}
	}
	// What must run on one node waits as a whole.
	setOf := m.colocated()
	held, stillRuns := Reachable(next, stops), map[*pengine.GraphAction]bool{}
	for known := 0; known < len(stops); held = Reachable(next, stops) {
		known = len(stops)
		sets := map[string]bool{}
		for _, a := range g.Actions {
			if held[a.ID] && interrupts(a) {
				sets[setOf(a)] = true
			}
		}
		for _, a := range g.Actions {
			if deferred[a.ID] != nil && interrupts(a) && sets[setOf(a)] && !waits[a.ID] && !slices.Contains(stops, a.ID) {
				stops = append(stops, a.ID)
			}
		}
	}
	for stop, start := range deferred {
		stillRuns[start] = stillRuns[start] || held[stop]
	}
	for _, a := range g.Actions {
		if held[a.ID] && !waits[a.ID] && !stillRuns[a] && a.Kind == pengine.RscOp && a.Primitive != nil && Gated(a.Operation) &&
			(a.Operation == "promote" || !m.rules.Resources[cib.BaseID(a.Primitive.ID)].Shared) {
			recoveries = append(recoveries, a.ID)
		}
	}
	inTheWay := Ancestors(g, recoveries)
	stops = slices.DeleteFunc(stops, func(id int) bool { return inTheWay[id] })
	held = Reachable(next, stops)
	return slices.DeleteFunc(slices.Clone(g.Actions), func(a *pengine.GraphAction) bool {
		// A preparation also waits if its start only follows the stop of a dependant that waits.
		start := deferred[a.ID]
		return start == nil || inTheWay[a.ID] || waits[a.ID] || !slices.Contains(stops, a.ID) && (interrupts(a) || !held[start.ID])
	})
}

// colocated returns a function that names, for an operation, the set of primitives that groups and
// mandatory colocations keep on one node with its own. A clone without roles joins no sets.
func (m *Machine) colocated() func(*pengine.GraphAction) string {
	leader := map[string]string{}
	find := func(id string) string {
		for leader[id] != "" {
			id = leader[id]
		}
		return id
	}
	for id, others := range m.rules.With {
		for _, other := range others {
			if a, b := find(id), find(other); a != b && m.rules.Resources[id].Exclusive(true) && m.rules.Resources[other].Exclusive(true) {
				leader[max(a, b)] = min(a, b)
			}
		}
	}
	return func(a *pengine.GraphAction) string { return find(cib.BaseID(a.Primitive.ID)) }
}

// takesDown tells fencing from unfencing.
func takesDown(a *pengine.GraphAction) bool {
	return isFencing(a) && a.Param("CRM_meta_stonith_action") != "on"
}

// service is what a stop or demotion interrupts: one instance, or the promoted role of a clone.
type service struct {
	primitive, instance string
	promoted            bool
}

func serviceOf(a *pengine.GraphAction) service {
	if a.Operation == "demote" || a.Operation == "promote" {
		return service{primitive: cib.BaseID(a.Primitive.ID), promoted: true}
	}
	return service{primitive: a.Primitive.ID, instance: a.Param("CRM_meta_clone")}
}

func interrupts(a *pengine.GraphAction) bool {
	return a.Kind == pengine.RscOp && a.Primitive != nil && (a.Operation == "stop" || a.Operation == "demote")
}

// resumptions maps the stop or demotion of each working service to the action that resumes it.
// A service that is active on two nodes has none: it must be stopped at once.
func (m *Machine) resumptions(g *pengine.Graph) map[int]*pengine.GraphAction {
	ends, starts := map[service][]*pengine.GraphAction{}, map[service]*pengine.GraphAction{}
	alsoLost := map[service]bool{}
	for _, a := range g.Actions {
		switch id := m.impliedStop(a); {
		case id != "":
			alsoLost[service{primitive: id, promoted: a.Operation == "demote"}] = true
		case interrupts(a):
			ends[serviceOf(a)] = append(ends[serviceOf(a)], a)
		case a.Kind == pengine.RscOp && a.Primitive != nil && (a.Operation == "start" || a.Operation == "promote"):
			starts[serviceOf(a)] = a
		}
	}
	resumed := map[int]*pengine.GraphAction{}
	for s, actions := range ends {
		if len(actions) == 1 && starts[s] != nil && !alsoLost[service{primitive: cib.BaseID(s.primitive), promoted: s.promoted}] && m.works(actions[0]) {
			resumed[actions[0].ID] = starts[s]
		}
	}
	return resumed
}

// works reports whether the resource of an action has not failed on its node since its last operation.
func (m *Machine) works(a *pengine.GraphAction) bool {
	n, id := m.dc.byName(a.Node), a.Primitive.ID
	if n == nil || n.hist.rsc[id] == nil || a.Primitive.Class == "stonith" {
		return false
	}
	failure := n.hist.failure(id)
	return failure == nil || failure.Get("interval") == "0" && !n.hist.hasFailed(id) ||
		number(failure.Get("call-id")) < number(lastOp(n.hist.rsc[id]).Get("call-id"))
}

// addPreparations defers what comes before a change of role or a deferred stop: the end of the monitor for
// the present role, and the notification, on which an agent may already stop serving.
func addPreparations(g *pengine.Graph, deferred map[int]*pengine.GraphAction) {
	type change struct{ primitive, operation string }
	announced, newRole := map[change]*pengine.GraphAction{}, map[historyAt]*pengine.GraphAction{}
	for _, a := range g.Actions {
		start := deferred[a.ID]
		if start != nil {
			announced[change{cib.BaseID(a.Primitive.ID), a.Operation}] = start
		}
		switch {
		case start != nil && a.Operation == "demote":
			newRole[historyAt{a.Node, a.Primitive.ID}] = start
		case a.Kind == pengine.RscOp && a.Primitive != nil && a.Operation == "promote":
			newRole[historyAt{a.Node, a.Primitive.ID}] = a
		}
	}
	for _, a := range g.Actions {
		var start *pengine.GraphAction
		switch {
		case a.Kind != pengine.RscOp || a.Primitive == nil:
		case a.Operation == "cancel":
			start = newRole[historyAt{a.Node, a.Primitive.ID}]
		case a.Operation == "notify" && a.Param("CRM_meta_notify_type") == "pre":
			start = announced[change{cib.BaseID(a.Primitive.ID), a.Param("CRM_meta_notify_operation")}]
		}
		if start != nil {
			deferred[a.ID] = start
		}
	}
}

// urgent returns the actions that no deferred stop may hold up: fencing and the stops that it implies,
// shutdowns, all work on a node that leaves or is to be fenced, and stops that end a service.
func (m *Machine) urgent(g *pengine.Graph, resumed map[int]*pengine.GraphAction, failed failedInstances) (ids []int) {
	fenced, stopped, started := map[string]bool{}, map[historyAt]bool{}, map[string]bool{}
	migrates := map[historyAt]bool{} // the stop that follows only cleans up the source
	for _, a := range g.Actions {
		switch {
		case takesDown(a):
			fenced[a.Node] = true
		case a.Kind != pengine.RscOp || a.Primitive == nil:
		case a.Operation == "stop":
			stopped[historyAt{a.Node, a.Primitive.ID}] = true
		case a.Operation == "start":
			started[a.Primitive.ID] = true
		case a.Operation == "migrate_to":
			migrates[historyAt{a.Node, a.Primitive.ID}] = true
		}
	}
	// A shared clone that goes on elsewhere is neither disabled nor without its ticket, and may run anywhere.
	harmless := func(a *pengine.GraphAction) bool {
		id := a.Primitive.ID
		return m.stopsShared(a) && m.works(a) &&
			(started[id] || slices.ContainsFunc(m.view.Members, func(mem ccm.Member) bool {
				rsc := m.dc.nodes[mem.Name].hist.rsc[id]
				return rsc != nil && mayBeActive(rsc) && !stopped[historyAt{mem.Name, id}] && !fenced[mem.Name]
			}))
	}
	for _, a := range g.Actions {
		switch {
		case a.Kind == pengine.CRMEvent && !isFencing(a) || m.impliedStop(a) != "" || fenced[a.Node] || m.fences.Leaving[a.Node]:
			ids = append(ids, a.ID)
		case !interrupts(a) || resumed[a.ID] != nil || harmless(a) || migrates[historyAt{a.Node, a.Primitive.ID}]:
		case failed[historyAt{a.Node, a.Primitive.ID}] && m.localFailure(a, failed):
			ids = append(ids, m.neededFor(g, a, resumed)...)
		default:
			ids = append(ids, a.ID)
		}
	}
	return ids
}

// heldBack maps the deferred stops of the running transition to the node for whose release they
// wait. waitsFor names the node for which a start or promotion itself waits.
func (m *Machine) heldBack(waitsFor func(*pengine.GraphAction) string) map[int]string {
	g := m.dc.engine.Graph()
	blocked := map[string][]int{}
	for _, a := range g.Actions {
		if a.Kind == pengine.RscOp && takesOver(a) {
			if node := waitsFor(a); node != "" {
				blocked[node] = append(blocked[node], a.ID)
			}
		}
	}
	nodes := map[int]string{}
	for _, node := range slices.Sorted(maps.Keys(blocked)) {
		for _, a := range m.waitingWith(g, m.dc.deferred, blocked[node]) {
			nodes[a.ID] = node
		}
	}
	return nodes
}

// impliedStop returns the primitive for whose stop or demotion on a fenced node an action stands, or "".
func (m *Machine) impliedStop(a *pengine.GraphAction) string {
	if a.Kind != pengine.PseudoEvent || a.Operation != "stop" && a.Operation != "demote" {
		return ""
	}
	id := cib.BaseID(strings.TrimSuffix(a.Key, "_"+a.Operation+"_0"))
	if _, primitive := m.rules.Resources[id]; !primitive {
		return ""
	}
	return id
}
