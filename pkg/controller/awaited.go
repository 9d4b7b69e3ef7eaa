package controller

import (
	"slices"

	"github.com/quorate/quorate/pengine"
)

// A plan may be wrong about a resource with a command in flight, see [Machine.unwanted]. That command can take
// minutes, so only what is tied to the resource waits for it. Fencing and the recovery of others go ahead.

// withoutAwaited takes out of a graph what depends on the end of the awaited commands. tied names the
// set of resources that each primitive is placed or ordered with.
func (m *Machine) withoutAwaited(g *pengine.Graph, tied map[string]string) {
	held, busy, changed := map[string]bool{}, map[historyAt]bool{}, m.rules == nil
	crowded := map[string]bool{}
	for _, key := range m.dc.awaited {
		op := m.dc.carried[key]
		id := configuredName(op.resource)
		held[tied[id]], busy[historyAt{op.node, op.resource}] = true, true
		if strategy := m.option("placement-strategy"); strategy != "" && strategy != "default" {
			crowded[op.node] = true
		}
		if changed = changed || m.holdsFormer(op); !changed {
			for _, other := range m.rules.SameDevice[id] {
				held[tied[other]] = true
			}
		}
	}
	waits := func(a *pengine.GraphAction) bool {
		switch {
		case a.Kind == pengine.PseudoEvent, isFencing(a), m.resumes(a):
			return false
		case a.Kind != pengine.RscOp || a.Primitive == nil, busy[historyAt{a.Node, a.Primitive.ID}]:
			return true
		case a.Operation == "monitor":
			return changed && isProbe(a)
		case held[tied[configuredName(a.Primitive.ID)]], a.Operation == "migrate_to":
			return true
		}
		if !takesOver(a) {
			return false
		}
		_, same := m.ranBefore(a)
		return changed || !same || crowded[a.Node]
	}
	// A set waits as a whole, or a service would be stopped and then left waiting for its start.
	next := successors(g)
	var dropped map[int]bool
	for known := -1; known < len(held); {
		known = len(held)
		var ids []int
		for _, a := range g.Actions {
			if waits(a) {
				ids = append(ids, a.ID)
			}
		}
		dropped = reachable(next, ids)
		for _, a := range g.Actions {
			if dropped[a.ID] && a.Primitive != nil && a.Kind == pengine.RscOp && a.Operation != "monitor" {
				held[tied[configuredName(a.Primitive.ID)]] = true
			}
		}
	}
	g.Actions = slices.DeleteFunc(slices.Clone(g.Actions), func(a *pengine.GraphAction) bool { return dropped[a.ID] })
}

// holdsFormer reports whether the resource of a command may be active with parameters that are another's by now.
func (m *Machine) holdsFormer(op carriedOp) bool {
	id, rsc := configuredName(op.resource), m.dc.byName(op.node).hist.rsc[op.resource]
	unknown := rsc == nil || rsc.Get(pengine.ForgottenAttribute) != ""
	return m.removed(id) || unknown && m.edited[id] > 0 || m.outdatedByRules(rsc)
}
