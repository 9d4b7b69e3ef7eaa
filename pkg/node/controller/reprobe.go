package controller

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pengine"
)

// unmanaged is what the administrator was free to start by hand at the DC's last decision.
type unmanaged struct{ resources, nodes map[string]bool }

func (m *Machine) unmanagedNow() unmanaged {
	u := unmanaged{map[string]bool{}, map[string]bool{}}
	if m.rules != nil && m.rules.Varied {
		for id, rule := range m.rules.Resources {
			if rule.Unmanaged {
				u.resources[id] = true
			}
		}
	}
	note := func(node, maintenance string) {
		if on, _ := cib.ParseBool(maintenance); on { // anything else is false
			u.nodes[node] = true
		}
	}
	for _, node := range m.config.Path("configuration", "nodes").All("node") {
		node.Walk(func(e *cib.Element) bool {
			if e.Get("name") == "maintenance" {
				note(node.Get("uname"), e.Get("value"))
			}
			return true
		})
	}
	for name, n := range m.dc.nodes {
		note(name, n.attrs["maintenance"])
	}
	return u
}

// reprobe has the next decision probe for resources whose maintenance has ended, where they were
// stopped. No monitor runs there, so a service that was moved by hand would be started a second time.
// Likewise where they were unpromoted: a monitor there may answer only after another instance is promoted.
func (m *Machine) reprobe() {
	ended := m.unmanaged
	m.unmanaged = m.unmanagedNow()
	for name := range ended.nodes {
		n := m.dc.nodes[name]
		if n == nil || m.unmanaged.nodes[name] {
			delete(ended.nodes, name)
			continue
		}
		for id, rsc := range n.hist.rsc {
			if mayBeActive(rsc) {
				ended.resources[cib.BaseID(id)] = true
			}
		}
	}
	for id := range m.unmanaged.resources {
		delete(ended.resources, id)
	}
	if len(ended.resources)+len(ended.nodes) == 0 {
		return
	}
	for _, mem := range m.view.Members {
		n := m.dc.nodes[mem.Name]
		changed := false
		for id, rsc := range maps.Clone(n.hist.rsc) {
			switch {
			case !ended.nodes[mem.Name] && !ended.resources[cib.BaseID(id)], n.leaving, !n.hist.uneventful(id):
			case !mayBeActive(rsc):
				n.hist.forget(id)
				changed = true
			case m.unpromoted(rsc):
				n.hist.set(rsc.WithChildren().WithAttr(pengine.ForgottenAttribute, "true"))
				changed = true
			}
		}
		if changed {
			m.touched(n)
		}
	}
}

// unpromoted tells the history of an active instance of a promotable clone that is not its primary.
func (m *Machine) unpromoted(rsc *cib.Element) bool {
	return m.rules != nil && m.rules.Resources[cib.BaseID(rsc.ID())].Demote > 0 && !leavesPromoted(lastOp(rsc))
}

// uneventful reports whether a probe would say all that the history of a resource does.
func (h *history) uneventful(id string) bool {
	rsc := h.rsc[id]
	return len(rsc.Children) > 0 && !h.hasFailed(id) &&
		!slices.ContainsFunc(rsc.Children, func(op *cib.Element) bool { return op.Get("op-status") == "-1" })
}

// hasFailed leaves out a probe that has found the resource, which is recorded like a failure.
func (h *history) hasFailed(id string) bool {
	failure := h.failure(id)
	return failure != nil && !slices.Contains([]int64{lrmcore.OK, lrmcore.RunningPromoted}, number(failure.Get("rc-code")))
}
