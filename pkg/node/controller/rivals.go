package controller

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// A rival is a copy of a service that may still run on another node, and that the policy engine
// does not wait for: it takes it for another instance, or "requires" lets it count as stopped.

// afterFencing orders a takeover after the fencing of a node that may run the resource and has no
// deadline for it, whatever the resource requires. That is a member, or the other half of a pair.
func (m *Machine) afterFencing(g *pengine.Graph) {
	for _, fence := range g.Actions {
		if !isFencing(fence) || fence.Param("CRM_meta_stonith_action") == "on" {
			continue
		}
		held := m.keptUntilFenced(fence.Node)
		if !held.Binding() {
			continue
		}
		before := Ancestors(g, []int{fence.ID})
		for _, a := range g.Actions {
			if a.Kind == pengine.RscOp && a.Primitive != nil && takesOver(a) && !before[a.ID] && !slices.Contains(a.Inputs, fence.ID) &&
				m.rules.Waits(held, cib.BaseID(a.Primitive.ID), promotes(a)) {
				a.Inputs = append(slices.Clone(a.Inputs), fence.ID)
			}
		}
	}
}

// promotes reports whether an action that [takesOver] is a promotion or announces one.
func promotes(a *pengine.GraphAction) bool {
	return a.Operation == "promote" || a.Operation == "notify"
}

// keptUntilFenced returns, as terms, what a node with quorum may be running.
func (m *Machine) keptUntilFenced(node string) exclusion.Terms {
	t := exclusion.Terms{Holds: map[string]time.Duration{}}
	switch {
	case m.view.Has(node):
		hist := m.dc.nodes[node].hist
		for id := range m.rules.Resources {
			if rsc := hist.rsc[id]; rsc == nil || mayBeActive(rsc) {
				t.Holds[id] = exclusion.Kept
			}
		}
	case m.view.Apart:
		for id, rule := range m.rules.Resources {
			if !rule.Serves {
				t.Holds[id] = exclusion.Kept
			}
		}
	}
	return t
}

// historyAt names the history of a resource on a node.
type historyAt struct{ node, id string }

// noteRivals lists the histories that [Machine.rival] has to look at.
func (m *Machine) noteRivals() {
	m.dc.rivals = map[string][]historyAt{}
	for _, mem := range m.view.Members {
		for id, rsc := range m.dc.nodes[mem.Name].hist.rsc {
			if base := cib.BaseID(id); (id != base || m.dc.confined[base] || m.roleUnknown(rsc)) && mayBeActive(rsc) && !slices.Contains(m.rules.Waived, base) {
				m.dc.rivals[base] = append(m.dc.rivals[base], historyAt{mem.Name, id})
			}
		}
	}
	for _, list := range m.dc.rivals {
		slices.SortFunc(list, func(a, b historyAt) int { return cmp.Or(cmp.Compare(a.node, b.node), cmp.Compare(a.id, b.id)) })
	}
}

// stopAsStarted gives a stop the name under which its instance runs. Once a unique clone has become
// anonymous, the policy engine may leave out the number, and the agent would find nothing to stop.
func (m *Machine) stopAsStarted(g *pengine.Graph) {
	m.noteRivals()
	for _, a := range g.Actions {
		if a.Kind != pengine.RscOp || a.Operation != "stop" || a.Primitive == nil {
			continue
		}
		if id := a.Primitive.ID + ":" + a.Param("CRM_meta_clone"); slices.Contains(m.dc.rivals[a.Primitive.ID], historyAt{a.Node, id}) {
			if rsc := m.dc.byName(a.Node).hist.rsc[a.Primitive.ID]; rsc == nil || !mayBeActive(rsc) {
				a.Primitive = new(*a.Primitive)
				a.Primitive.ID, a.Key = id, id+"_stop_0"
			}
		}
	}
}

// rival returns the instance on another member that a start or promotion waits for, or the zero value.
func (m *Machine) rival(a *pengine.GraphAction) historyAt {
	if a.Kind != pengine.RscOp || a.Primitive == nil || !takesOver(a) {
		return historyAt{}
	}
	base := cib.BaseID(a.Primitive.ID)
	for _, at := range m.dc.rivals[base] {
		if n := m.dc.byName(at.node); n != nil && at.node != a.Node && m.excludes(n.hist.rsc[at.id], a) {
			return at
		}
	}
	return historyAt{}
}

// exclusiveStart reports whether an action starts what may run on one node only.
func (m *Machine) exclusiveStart(a *pengine.GraphAction) bool {
	return Is(a, "start") && m.rules.Resources[cib.BaseID(a.Primitive.ID)].Exclusive(false)
}

// excludes reports whether a history on another node rules out an action on the same primitive.
func (m *Machine) excludes(rsc *cib.Element, a *pengine.GraphAction) bool {
	switch {
	case rsc == nil || !mayBeActive(rsc):
		return false
	case a.Operation == "promote":
		return m.roleUnknown(rsc)
	}
	return m.exclusiveStart(a) && (m.dc.confined[cib.BaseID(a.Primitive.ID)] || a.Param("CRM_meta_clone") == "")
}

// explainRivals has the status say why the first action waits whose rival the graph leaves alone.
func (m *Machine) explainRivals(g *pengine.Graph) {
	for _, a := range g.Actions {
		at := m.rival(a)
		settles := func(b *pengine.GraphAction) bool {
			return b.Node == at.node && (isFencing(b) || b.Primitive != nil && b.Primitive.ID == at.id && (b.Operation == "stop" || IsProbe(b)))
		}
		if at.node != "" && !slices.ContainsFunc(g.Actions, settles) {
			m.stalled(fmt.Sprintf("the %[1]s of %[2]s on %[3]s waits: it has not stopped on %[4]s; stop it there by hand, then run: quorate resource retry %[2]s %[4]s",
				a.Operation, cib.BaseID(at.id), a.Node, at.node))
			return
		}
	}
}
