package controller

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// A removed or changed resource keeps its former address, disk or unit until it is released, and any resource that
// was added or changed in that edit or later may have been given them. So those wait: in the graph if the graph
// stops it, and otherwise at the gate. [exclusion.Epochs] tell the order of the edits.

// outdated is a resource that may be active with a definition that an edit has removed or changed.
type outdated struct {
	historyAt
	edit exclusion.Edit
}

// removed reports whether a primitive is not in the configuration.
func (m *Machine) removed(id string) bool {
	rule, known := m.rules.Resources[cib.BaseID(id)]
	return !known || rule.Removed
}

// outdatedOnMember reports whether a member's history is that of an outdated resource, and since which edit.
// Of parameters that depend on rules only a stop tells, if one is planned.
func (m *Machine) outdatedOnMember(rsc *cib.Element, stop *pengine.GraphAction) (edit exclusion.Edit, is bool) {
	id := cib.BaseID(rsc.ID())
	if m.removed(id) {
		is = mayHaveRemains(rsc) || rsc.Get("class") != "stonith" && hasRun(rsc) && mayBeActive(rsc)
	} else if m.rules.Resources[id].Exclusive(true) && hasRun(rsc) && mayBeActive(rsc) && !slices.Contains(m.rules.Waived, id) {
		was, now := startDigest(rsc), m.rules.Digests[id]
		if now == "" && stop != nil {
			now = pengine.OpDigest(params(stop), false)
		}
		is = agentIn(rsc) != m.rules.Agents[id] || was != "" && now != "" && was != now
	}
	if is {
		edit, _ = m.editOf(id, rsc)
	}
	return edit, is
}

// editOf is [exclusion.Rules.Outdated] for a history, which may be nil.
func (m *Machine) editOf(id string, rsc *cib.Element) (exclusion.Edit, bool) {
	if !hasRun(rsc) {
		return m.rules.Outdated(id, "")
	}
	agent := agentIn(rsc)
	edit, is := m.rules.Outdated(id, exclusion.FingerprintOf(agent, startDigest(rsc)))
	edit.AnyAddress = edit.AnyAddress && (edit.Known() || agents.IsAddress(agent.Class, agent.Provider, agent.Type))
	return edit, is
}

// outdatedOnLost returns the outdated resources that the unproven terms of a lost node cover. Its history
// and its terms may each lag behind its last start, so both count.
func (m *Machine) outdatedOnLost(node string, t exclusion.Terms) (found []outdated) {
	held := func(id string) bool { return t.Holds[id] > 0 || t.ByStop[id] && t.Hold(id, true) > 0 }
	n, known := m.dc.byName(node), map[string]bool{}
	if n != nil {
		for _, rsc := range n.unreleased {
			if id := cib.BaseID(rsc.ID()); held(id) && hasRun(rsc) {
				known[id] = true
				if edit, is := m.editOf(id, rsc); is {
					found = append(found, outdated{historyAt{node, id}, edit})
				}
			}
		}
	}
	for _, id := range slices.Concat(slices.Collect(maps.Keys(t.Holds)), slices.Collect(maps.Keys(t.ByStop))) {
		if edit, is := m.rules.Outdated(id, t.Runs[id]); is && held(id) && (t.Runs[id] != "" || !known[id]) {
			found = append(found, outdated{historyAt{node, id}, edit})
		}
	}
	return found
}

// follows is [exclusion.Rules.Follows] for a resource or an instance.
func (m *Machine) follows(resource string, edit exclusion.Edit) bool {
	id := cib.BaseID(resource)
	asNow := func(rsc *cib.Element) bool {
		return hasRun(rsc) && agentIn(rsc) == m.rules.Agents[id] && slices.ContainsFunc(rsc.Children, func(op *cib.Element) bool {
			return showsActivity(op) && op.Get("op-status") != "-1" && (m.rules.Digests[id] == "" || op.Get("op-digest") == m.rules.Digests[id])
		})
	}
	return m.rules.Follows(id, edit, func() bool {
		for _, n := range m.dc.nodes {
			if asNow(n.hist.rsc[resource]) || asNow(n.last[resource]) {
				return true
			}
		}
		return false
	})
}

// waitsFor reports whether an action waits for an outdated resource. Other rules keep a primitive from running twice itself.
func (m *Machine) waitsFor(a *pengine.GraphAction, o outdated) bool {
	return a.Primitive != nil && takesOver(a) && cib.BaseID(a.Primitive.ID) != cib.BaseID(o.id) && m.follows(a.Primitive.ID, o.edit)
}

// afterEdits orders starts after the stops and reloads of the outdated resources on members, and leaves those
// that the graph does not stop to the gate: they are in maintenance or unmanaged, or their stop has failed.
func (m *Machine) afterEdits(g *pengine.Graph) {
	planned := map[historyAt]*pengine.GraphAction{}
	for _, a := range g.Actions {
		if Is(a, "stop", "reload", "reload-agent") {
			planned[historyAt{a.Node, a.Primitive.ID}] = a
		}
	}
	// The stops of one edit share two barriers, because an address waits only for those that name addresses.
	type barrier struct {
		edit  exclusion.Edit
		stops []int
	}
	var barriers []barrier
	var unstopped []outdated
	byAgent := map[AgentOn][]int{}
	for _, mem := range m.view.Members {
		for id, rsc := range m.dc.nodes[mem.Name].hist.rsc {
			if edit, is := m.outdatedOnMember(rsc, planned[historyAt{mem.Name, id}]); is {
				unstopped = append(unstopped, outdated{historyAt{mem.Name, id}, edit})
			}
		}
	}
	slices.SortFunc(unstopped, func(a, b outdated) int { return cmp.Or(cmp.Compare(a.node, b.node), cmp.Compare(a.id, b.id)) })
	unstopped = slices.DeleteFunc(unstopped, func(o outdated) bool {
		stop := planned[o.historyAt]
		if stop == nil {
			return false
		}
		i := slices.IndexFunc(barriers, func(b barrier) bool {
			return b.edit.Earliest == o.edit.Earliest && b.edit.Latest == o.edit.Latest && namesAddress(b.edit) == namesAddress(o.edit)
		})
		if i < 0 {
			i, barriers = len(barriers), append(barriers, barrier{edit: exclusion.Edit{Earliest: o.edit.Earliest, Latest: o.edit.Latest}})
		}
		b, place := &barriers[i], AgentOn{Node: o.node, Type: m.dc.nodes[o.node].hist.rsc[o.id].Get("type")}
		b.edit.Addresses, b.edit.AnyAddress = append(b.edit.Addresses, o.edit.Addresses...), b.edit.AnyAddress || o.edit.AnyAddress
		b.stops, byAgent[place] = append(b.stops, stop.ID), append(byAgent[place], stop.ID)
		return true
	})
	ProbeAfter(g, byAgent, takesOver)
	for _, b := range barriers {
		Barrier(g, "edited_resources_stopped", b.stops, func(a *pengine.GraphAction) bool {
			return a.Kind == pengine.RscOp && m.waitsFor(a, outdated{edit: b.edit})
		})
	}
	if len(unstopped)+len(m.dc.unstopped) > 0 {
		m.dc.unstopped = unstopped
		m.stalled(m.explainUnstopped(g))
	}
}

func namesAddress(e exclusion.Edit) bool { return e.AnyAddress || len(e.Addresses) > 0 }

// unstoppedBefore returns the outdated resource on a member for which an action waits at the gate, or the zero value.
func (m *Machine) unstoppedBefore(a *pengine.GraphAction) historyAt {
	for _, o := range m.dc.unstopped {
		if rsc := m.dc.nodes[o.node].hist.rsc[o.id]; rsc != nil && mayBeActive(rsc) && m.waitsFor(a, o) {
			return o.historyAt
		}
	}
	return historyAt{}
}

// explainUnstopped says why the first action that waits for such a resource does, or is "".
func (m *Machine) explainUnstopped(g *pengine.Graph) string {
	for _, a := range g.Actions {
		if at := m.unstoppedBefore(a); at.node != "" {
			return fmt.Sprintf("%[1]s waits: %[2]s was %[4]s, has not stopped on %[3]s, and may be the same service; let the cluster stop it, "+
				"or stop it there by hand, then run: quorate resource retry %[2]s %[3]s%[5]s", a.Primitive.ID, at.id, at.node,
				word(m.removed(at.id), "removed", "changed"), word(m.removed(at.id), " --force", ""))
		}
	}
	return ""
}
