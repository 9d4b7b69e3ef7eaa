package controller

import (
	"slices"

	"github.com/quorate/quorate/pengine"
)

// A member that misses its heartbeats may have crashed, and the next view tells. A service that is stopped
// for a move meanwhile could not start before that node is fenced, so the move waits.

// CheckMembers notes which members are not heard. It is due before each decision and each [Machine.Certified].
func (m *Machine) CheckMembers(hears func(node string) bool) {
	if m.dc == nil {
		return
	}
	m.dc.unheard = nil
	for _, mem := range m.view.Members {
		if !hears(mem.Name) {
			m.dc.unheard = append(m.dc.unheard, mem.Name)
		}
	}
}

// canWait reports whether a whole graph can wait for an unheard member: it starts no service that is down, and
// moves more than plain addresses, which would not wait for the loss of a node. Waiting with only a part
// of it would separate resources that belong together.
func (m *Machine) canWait(g *pengine.Graph, deferred map[int]*pengine.GraphAction) bool {
	resumes, worthIt := map[*pengine.GraphAction]bool{}, false
	for _, a := range g.Actions {
		if start := deferred[a.ID]; start != nil && interrupts(a) {
			resumes[start] = true
			worthIt = worthIt || !m.rules.Resources[configuredName(a.Primitive.ID)].Plain()
		}
	}
	return worthIt && !slices.ContainsFunc(g.Actions, func(a *pengine.GraphAction) bool {
		return a.Kind == pengine.RscOp && a.Primitive != nil && !resumes[a] &&
			(a.Operation == "promote" || a.Operation == "start" && !m.rules.Resources[configuredName(a.Primitive.ID)].Shared)
	})
}

// awaitsUnheard reports whether an action would interrupt a service that an unheard member may keep from going on.
func (m *Machine) awaitsUnheard(a *pengine.GraphAction) bool {
	d, target := m.dc, a.Param("CRM_meta_migrate_target")
	if start := d.deferred[a.ID]; start != nil {
		target = start.Node
	} else if a.Operation != "migrate_to" {
		return false
	}
	return d.canWait && len(d.unheard) > 0 || slices.Contains(d.unheard, target)
}
