package controller

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// Barrier orders the actions that waits selects after some others, unless one of those waits for them.
// A pseudo action with the given key stands in between, so that the number of orderings stays linear.
func Barrier(g *pengine.Graph, key string, first []int, waits func(*pengine.GraphAction) bool) {
	barrier := &pengine.GraphAction{ID: NextID(g), Kind: pengine.PseudoEvent, Operation: "stopped", Key: key, Inputs: first}
	before, needed := Ancestors(g, first), false
	for _, a := range g.Actions {
		if !before[a.ID] && waits(a) {
			a.Inputs, needed = append(slices.Clone(a.Inputs), barrier.ID), true
		}
	}
	if needed {
		g.Actions = append(g.Actions, barrier)
	}
}

// AgentOn is the type of an agent on a node.
type AgentOn struct{ Node, Type string }

// ProbeAfter orders probes after the given stops with the same agent on their node. A probe would find a service
// just before it stops under its old name. The policy engine has the stops of dependants wait for the probe,
// which is undone unless keeps says so of an action.
func ProbeAfter(g *pengine.Graph, stops map[AgentOn][]int, keeps func(*pengine.GraphAction) bool) {
	late := map[int][]int{}
	for _, a := range g.Actions {
		if IsProbe(a) && len(stops[AgentOn{a.Node, a.Primitive.Type}]) > 0 {
			late[a.ID] = stops[AgentOn{a.Node, a.Primitive.Type}]
		}
	}
	if len(late) == 0 {
		return
	}
	all := slices.Concat(slices.Collect(maps.Values(stops))...)
	before := Ancestors(g, all)
	for _, a := range g.Actions {
		if before[a.ID] && !keeps(a) {
			a.Inputs = slices.DeleteFunc(slices.Clone(a.Inputs), func(id int) bool { return late[id] != nil })
		}
	}
	before = Ancestors(g, all)
	for _, a := range g.Actions {
		if late[a.ID] != nil && !before[a.ID] {
			a.Inputs = slices.Concat(a.Inputs, late[a.ID])
		}
	}
}

// ProbeFirst orders a promotion after the probes of its resource on all nodes: a daemon
// that has restarted may have kept a promoted instance.
func ProbeFirst(g *pengine.Graph) {
	probes := byPrimitive(g, IsProbe)
	if len(probes) == 0 {
		return
	}
	next := Successors(g)
	for _, a := range g.Actions {
		if !Is(a, "promote") || len(probes[cib.BaseID(a.Primitive.ID)]) == 0 {
			continue
		}
		later := Reachable(next, []int{a.ID})
		for _, probe := range probes[cib.BaseID(a.Primitive.ID)] {
			if !slices.Contains(a.Inputs, probe.ID) && !later[probe.ID] {
				a.Inputs, next[probe.ID] = append(slices.Clone(a.Inputs), probe.ID), append(next[probe.ID], a.ID)
			}
		}
	}
}

// KeepStopOrder orders stops as the configuration did before a resource was removed from it. requires is
// [exclusion.Rules.Requires]. The policy engine would stop a removed file system at once, under its running database.
func KeepStopOrder(g *pengine.Graph, requires map[string][]string, removed func(id string) bool) {
	stops := byPrimitive(g, isStop)
	for _, user := range slices.Sorted(maps.Keys(stops)) {
		for _, needed := range requires[user] {
			if len(stops[needed]) == 0 || !removed(user) && !removed(needed) {
				continue
			}
			for _, first := range stops[user] {
				before := Ancestors(g, []int{first.ID})
				for _, then := range stops[needed] {
					if !before[then.ID] {
						then.Inputs = append(slices.Clone(then.Inputs), first.ID)
					}
				}
			}
		}
	}
}

// AfterUnmounts orders the start of a file system after the stops, on other nodes, of the others on its device.
func AfterUnmounts(g *pengine.Graph, neighbours func(start *pengine.GraphAction) []string) {
	stops := byPrimitive(g, isStop)
	for _, start := range g.Actions {
		for _, id := range neighbours(start) {
			for _, stop := range stops[id] {
				if stop.Node != start.Node && !Ancestors(g, []int{stop.ID})[start.ID] {
					start.Inputs = append(slices.Clone(start.Inputs), stop.ID)
				}
			}
		}
	}
}

func isStop(a *pengine.GraphAction) bool { return Is(a, "stop") }

// byPrimitive returns some operations by the id of their primitive, without the number of an instance.
func byPrimitive(g *pengine.Graph, which func(*pengine.GraphAction) bool) map[string][]*pengine.GraphAction {
	found := map[string][]*pengine.GraphAction{}
	for _, a := range g.Actions {
		if which(a) {
			id := cib.BaseID(a.Primitive.ID)
			found[id] = append(found[id], a)
		}
	}
	return found
}
