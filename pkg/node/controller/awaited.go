package controller

import (
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// A plan may be wrong about a resource with a command in flight, see [Machine.unwanted]. That command can take
// minutes, so only what is tied to the resource waits for it. Fencing and the recovery of others go ahead.

// heldSets are the sets of resources that wait.
type heldSets struct {
	ties        map[string]pengine.Ties
	close, wide map[string]bool
}

func (h heldSets) add(resource string) {
	t := h.ties[cib.BaseID(resource)]
	if h.close[t.Close] = true; t.Shared {
		h.wide[t.Wide] = true
	}
}

func (h heldSets) has(resource string) bool {
	t := h.ties[cib.BaseID(resource)]
	return h.close[t.Close] || h.wide[t.Wide]
}

// withoutAwaited takes out of a graph what depends on the end of the awaited commands.
func (m *Machine) withoutAwaited(g *pengine.Graph, ties map[string]pengine.Ties) {
	if len(m.dc.awaited) == 0 {
		return
	}
	held := heldSets{ties, map[string]bool{}, map[string]bool{}}
	for _, key := range m.dc.awaited {
		id := cib.BaseID(m.dc.carried[key].resource)
		if held.add(id); m.rules != nil {
			for _, other := range m.rules.SameDevice[id] {
				held.add(other)
			}
		}
	}
	waits := func(a *pengine.GraphAction) bool {
		switch {
		case a.Kind == pengine.PseudoEvent, isFencing(a), m.resumes(a):
			return false
		case a.Kind != pengine.RscOp || a.Primitive == nil, a.Operation == "migrate_to":
			return true
		}
		return a.Operation != "monitor" && held.has(a.Primitive.ID) ||
			slices.ContainsFunc(m.dc.awaited, func(key string) bool { return m.competes(a, m.dc.carried[key]) })
	}
	// A set waits as a whole, or a service would be stopped and then left waiting for its start.
	next := Successors(g)
	var dropped map[int]bool
	for known := -1; known < len(held.close)+len(held.wide); {
		known = len(held.close) + len(held.wide)
		var ids []int
		for _, a := range g.Actions {
			if waits(a) {
				ids = append(ids, a.ID)
			}
		}
		dropped = Reachable(next, ids)
		for _, a := range g.Actions {
			if dropped[a.ID] && a.Primitive != nil && a.Kind == pengine.RscOp && a.Operation != "monitor" {
				held.add(a.Primitive.ID)
			}
		}
	}
	g.Actions = slices.DeleteFunc(slices.Clone(g.Actions), func(a *pengine.GraphAction) bool { return dropped[a.ID] })
}

// competes reports whether an operation may need what the resource of a command in flight
// still holds, although no constraint says so: its former parameters, or the capacity of its node.
func (m *Machine) competes(a *pengine.GraphAction, op carriedOp) bool {
	if a.Node == op.node && a.Primitive.ID == op.resource {
		return true
	}
	if !takesOver(a) && !IsProbe(a) {
		return false
	}
	if m.rules == nil {
		return true
	}
	rsc := m.dc.byName(op.node).hist.rsc[op.resource]
	if rsc == nil || rsc.Get(pengine.ForgottenAttribute) != "" { // nobody knows with which parameters it runs
		if edit, changed := m.editOf(cib.BaseID(op.resource), nil); (changed || !IsProbe(a)) && m.follows(a.Primitive.ID, edit) {
			return true
		}
	} else if edit, is := m.outdatedOnMember(rsc, nil); is && m.follows(a.Primitive.ID, edit) {
		return true
	}
	strategy := m.option("placement-strategy")
	return !IsProbe(a) && a.Node == op.node && strategy != "" && strategy != "default"
}
