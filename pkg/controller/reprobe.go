package controller

import (
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm"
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
				ended.resources[configuredName(id)] = true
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
		before := len(n.hist.rsc)
		for id := range n.hist.rsc {
			if (ended.nodes[mem.Name] || ended.resources[configuredName(id)]) && !n.leaving && n.hist.merelyStopped(id) {
				n.hist.forget(id)
			}
		}
		if len(n.hist.rsc) < before {
			m.touched(n)
		}
	}
}

// merelyStopped reports whether a probe that does not find a resource would say all that its history does.
func (h *history) merelyStopped(id string) bool {
	rsc := h.rsc[id]
	return len(rsc.Children) > 0 && !mayBeActive(rsc) && !h.hasFailed(id) &&
		!slices.ContainsFunc(rsc.Children, func(op *cib.Element) bool { return op.Get("op-status") == "-1" })
}

// hasFailed leaves out a probe that has found the resource, which is recorded like a failure.
func (h *history) hasFailed(id string) bool {
	failure := h.failure(id)
	return failure != nil && !slices.Contains([]int64{lrm.OK, lrm.RunningPromoted}, number(failure.Get("rc-code")))
}
