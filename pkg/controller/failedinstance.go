package controller

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pengine"
)

// The policy engine orders the stop of any instance of a clone after the stops of all its dependants in the
// same transition. An instance that fails would thus force a deferred stop on another node, which does not need it.

// detachFailedInstances removes that order for the shared clones on a node where one has failed,
// provided that they work elsewhere.
func (m *Machine) detachFailedInstances(g *pengine.Graph, deferred map[int]*pengine.GraphAction) {
	byID, failedOn := map[int]*pengine.GraphAction{}, map[string]bool{}
	for _, a := range g.Actions {
		byID[a.ID] = a
		if m.stopsShared(a) && !m.works(a) {
			failedOn[a.Node] = true
		}
	}
	if len(failedOn) == 0 {
		return
	}
	collective := func(a *pengine.GraphAction) bool { return a.Kind == pengine.PseudoEvent && m.impliedStop(a) == "" }
	// The edges through which a clone's or group's action stands for operations, in both directions.
	up, down := map[int][]int{}, successors(g)
	for _, a := range g.Actions {
		if collective(a) {
			up[a.ID] = a.Inputs
		}
		if !collective(a) || a.Operation != "stop" {
			delete(down, a.ID)
		}
	}
	for _, a := range g.Actions {
		nodes, detachable := map[string]bool{}, true
		for id := range reachable(down, []int{a.ID}) {
			if stop := byID[id]; stop.Kind == pengine.RscOp {
				nodes[stop.Node] = true
				detachable = detachable && m.stopsShared(stop) && failedOn[stop.Node] && m.activeBeyond(stop.Primitive.ID, failedOn)
			}
		}
		if len(nodes) == 0 || !detachable {
			continue
		}
		needless := func(id int) bool {
			b := byID[id]
			return b != nil && interrupts(b) && b.Operation == "stop" && !nodes[b.Node] && (deferred[id] != nil || m.stopsShared(b) && m.works(b))
		}
		if before := slices.Sorted(maps.Keys(reachable(up, a.Inputs))); slices.ContainsFunc(before, needless) {
			a.Inputs = slices.DeleteFunc(before, func(id int) bool { return needless(id) || byID[id] != nil && collective(byID[id]) })
		}
	}
}

func (m *Machine) stopsShared(a *pengine.GraphAction) bool {
	return interrupts(a) && a.Operation == "stop" && m.rules.Resources[configuredName(a.Primitive.ID)].Shared
}

// activeBeyond reports whether a resource may be active on a member other than these.
func (m *Machine) activeBeyond(id string, nodes map[string]bool) bool {
	return slices.ContainsFunc(m.view.Members, func(mem ccm.Member) bool {
		rsc := m.dc.nodes[mem.Name].hist.rsc[id]
		return !nodes[mem.Name] && rsc != nil && mayBeActive(rsc)
	})
}
