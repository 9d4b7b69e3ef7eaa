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

// awaitingAll returns the deferred stops whose start would wait for the loss of any node. That of a plain address would not.
func (m *Machine) awaitingAll(g *pengine.Graph, deferred map[int]*pengine.GraphAction) map[int]bool {
	var starts []int
	for _, a := range g.Actions {
		if start := deferred[a.ID]; start != nil && interrupts(a) && !m.rules.Resources[configuredName(a.Primitive.ID)].Plain() {
			starts = append(starts, start.ID)
		}
	}
	stops := map[int]bool{}
	for _, a := range m.waitingWith(g, deferred, starts) {
		stops[a.ID] = true
	}
	return stops
}

// awaitsUnheard reports whether an action would interrupt a service that an unheard member may keep from going on.
func (m *Machine) awaitsUnheard(a *pengine.GraphAction) bool {
	d := m.dc
	if start := d.deferred[a.ID]; start != nil {
		return d.awaitAll[a.ID] && len(d.unheard) > 0 || slices.Contains(d.unheard, start.Node)
	}
	return a.Operation == "migrate_to" && slices.Contains(d.unheard, a.Param("CRM_meta_migrate_target"))
}
