package controller

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// The policy engine orders the stop of any instance of a clone after the stops and demotions of all its dependants
// in the same transition. An instance that fails would thus interrupt a waiting service on another node.

// failedInstances are the instances of shared clones that a graph stops because they have failed.
type failedInstances map[historyAt]bool

func (m *Machine) failedInstances(g *pengine.Graph) failedInstances {
	failed := failedInstances{}
	for _, a := range g.Actions {
		if m.stopsShared(a) && !m.works(a) {
			failed[historyAt{a.Node, a.Primitive.ID}] = true
		}
	}
	return failed
}

func (m *Machine) stopsShared(a *pengine.GraphAction) bool {
	return interrupts(a) && a.Operation == "stop" && m.rules.Resources[cib.BaseID(a.Primitive.ID)].Shared
}

// localFailure reports whether an action stops an instance of a shared clone that works on another node,
// while this or another instance has failed on its own node.
func (m *Machine) localFailure(a *pengine.GraphAction, failed failedInstances) bool {
	return m.stopsShared(a) && slices.ContainsFunc(slices.Collect(maps.Keys(failed)), func(at historyAt) bool { return at.node == a.Node }) &&
		slices.ContainsFunc(m.view.Members, func(mem ccm.Member) bool {
			rsc := m.dc.nodes[mem.Name].hist.rsc[a.Primitive.ID]
			return mem.Name != a.Node && rsc != nil && mayBeActive(rsc) && !failed[historyAt{mem.Name, a.Primitive.ID}]
		})
}

// detachLocalFailures frees such stops from the deferred actions of other nodes.
func (m *Machine) detachLocalFailures(g *pengine.Graph, deferred map[int]*pengine.GraphAction, failed failedInstances) {
	if len(failed) == 0 {
		return
	}
	collective := func(a *pengine.GraphAction) bool {
		return a != nil && a.Kind == pengine.PseudoEvent && m.impliedStop(a) == ""
	}
	// The edges through which an action of a clone or group stands for operations, in both directions.
	byID, up, down := map[int]*pengine.GraphAction{}, map[int][]int{}, Successors(g)
	for _, a := range g.Actions {
		if byID[a.ID] = a; collective(a) {
			up[a.ID] = a.Inputs
		}
		if !collective(a) || a.Operation != "stop" {
			delete(down, a.ID)
		}
	}
	for _, a := range g.Actions {
		nodes, primitives, local := map[string]bool{}, map[string]bool{}, true
		for id := range Reachable(down, []int{a.ID}) {
			if stop := byID[id]; stop.Kind == pengine.RscOp && stop.Primitive != nil {
				nodes[stop.Node], primitives[stop.Primitive.ID], local = true, true, local && m.localFailure(stop, failed)
			}
		}
		if len(nodes) == 0 || !local {
			continue
		}
		needless := func(id int) bool {
			switch b := byID[id]; {
			case b == nil || !interrupts(b) || nodes[b.Node]:
				return false
			case b.Operation == "demote" && collective(a) && primitives[b.Primitive.ID]:
				return false // the promotion follows it through this action
			default:
				return deferred[id] != nil || m.stopsShared(b) && m.works(b)
			}
		}
		if before := slices.Sorted(maps.Keys(Reachable(up, a.Inputs))); slices.ContainsFunc(before, needless) {
			a.Inputs = slices.DeleteFunc(before, func(id int) bool { return needless(id) || collective(byID[id]) })
		}
	}
}

// neededFor returns the stops and demotions that a failed instance needs at once on its node. Stops of shared clones
// that still follow a deferred action on another node, as notifications make them, wait with that action.
func (m *Machine) neededFor(g *pengine.Graph, failure *pengine.GraphAction, deferred map[int]*pengine.GraphAction) (ids []int) {
	var elsewhere []int
	for _, a := range g.Actions {
		if deferred[a.ID] != nil && interrupts(a) && a.Node != failure.Node {
			elsewhere = append(elsewhere, a.ID)
		}
	}
	before, waits := Ancestors(g, []int{failure.ID}), Reachable(Successors(g), elsewhere)
	for _, a := range g.Actions {
		if before[a.ID] && interrupts(a) && a.Node == failure.Node && !(m.stopsShared(a) && waits[a.ID]) {
			ids = append(ids, a.ID)
		}
	}
	return ids
}
