package controller

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// An absent member has missed its heartbeats for address_deadtime, and may be back before deadtime. The DC knows
// only what it was last told of that node. So it starts the node's quick addresses elsewhere, and does nothing
// else until the next view has the node again or has lost it.

// recallAbsent gives the absent members of a new view the status that they had last.
func (m *Machine) recallAbsent() {
	status, hearsay := m.knownStatus(), m.hearsay
	m.hearsay = map[string]bool{}
	for _, name := range m.view.Absent {
		m.news("crmd", "%s is silent: the addresses that no service needs move now, and all else waits until it is back or lost", name)
		n, state := m.dc.nodes[name], status[name]
		m.hearsay[name] = hearsay[name] || m.lastStatus == nil
		n.online, n.leaving = true, state.Get("expected") == "down"
		for _, rsc := range resourcesOf(state) {
			n.hist.set(rsc)
		}
		for _, nv := range state.Path("transient_attributes", "instance_attributes").All("nvpair") {
			n.attrs[nv.Get("name")] = nv.Get("value")
		}
		n.dirty()
	}
}

// withoutAbsent returns a document in which the absent members have left in order. The addresses are then
// placed as they will be if those nodes are lost.
func (m *Machine) withoutAbsent(root *cib.Element) *cib.Element {
	if len(m.view.Absent) == 0 {
		return root
	}
	status := root.First("status")
	return root.WithReplaced(status, status.WithChildren(mapElements(status.Children, func(e *cib.Element) *cib.Element {
		if !slices.Contains(m.view.Absent, e.Get("uname")) {
			return e
		}
		left := newNodeStatus(e.Get("uname"), e.ID())
		left.leaving = true
		return left.element()
	})...))
}

// movesEarly reports whether all absent members have published that a resource is a quick address.
func (m *Machine) movesEarly(id string) bool {
	if m.rules == nil {
		return false
	}
	v, rule := m.view, m.rules.Resources[id]
	return m.rules.MovesEarly(len(v.Members)+len(v.Lost)+len(v.Arbiters)) && (rule.Plain() || rule.Serves) &&
		!slices.ContainsFunc(v.Absent, func(node string) bool { return !m.terms[node].IsQuick(id) })
}

// onlyQuickStarts leaves in a graph the starts and monitors of such addresses, if they follow nothing else.
func (m *Machine) onlyQuickStarts(g *pengine.Graph) {
	var others []int
	for _, a := range g.Actions {
		quick := a.Kind == pengine.RscOp && a.Primitive != nil && (a.Operation == "start" || a.Operation == "monitor") && m.movesEarly(a.Primitive.ID)
		if !quick && a.Kind != pengine.PseudoEvent {
			others = append(others, a.ID)
		}
	}
	dropped := Reachable(Successors(g), others)
	g.Actions = slices.DeleteFunc(slices.Clone(g.Actions), func(a *pengine.GraphAction) bool { return dropped[a.ID] })
}

// dropQuick removes from the status the addresses that an absent member has provably released.
func (m *Machine) dropQuick(node string) {
	n, moved := m.dc.nodes[node], []string(nil)
	for _, id := range m.terms[node].Quick {
		if rsc := n.hist.rsc[id]; rsc != nil && mayBeActive(rsc) && m.movesEarly(id) {
			n.hist.forget(id)
			moved = append(moved, id)
		}
	}
	if len(moved) > 0 {
		m.info("tengine", "%s has provably released %s", node, strings.Join(moved, ", "))
		n.attrs[pengine.ReleasedAttribute] = "true"
		m.touched(n)
	}
}
