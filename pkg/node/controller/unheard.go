package controller

import (
	"slices"

	"github.com/quorate/quorate/cib"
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

// canWait returns the deferred actions and migrations that can wait for an unheard member. A set of colocated
// resources cannot if one of them is down, or if the start of such a set needs its stop. Nothing waits if only
// plain addresses are left, whose start would not wait for the loss of a node.
func (m *Machine) canWait(g *pengine.Graph, deferred map[int]*pengine.GraphAction) map[int]bool {
	if len(deferred) == 0 {
		return nil
	}
	operations := slices.DeleteFunc(slices.Clone(g.Actions), func(a *pengine.GraphAction) bool { return a.Kind != pengine.RscOp || a.Primitive == nil })
	setOf, resumes := m.colocated(), map[*pengine.GraphAction]bool{}
	for _, a := range operations {
		if interrupts(a) {
			resumes[deferred[a.ID]] = true
		}
	}
	hurried := map[string]bool{}
	for known := -1; known < len(hurried); {
		known = len(hurried)
		var starts []int
		for _, a := range operations {
			if (a.Operation == "promote" || a.Operation == "start" && !m.rules.Resources[cib.BaseID(a.Primitive.ID)].Shared) && (!resumes[a] || hurried[setOf(a)]) {
				starts = append(starts, a.ID)
			}
		}
		needed := Ancestors(g, starts)
		for _, a := range operations {
			if needed[a.ID] && !IsProbe(a) {
				hurried[setOf(a)] = true
			}
		}
	}
	waits, worthIt := map[int]bool{}, false
	for _, a := range operations {
		if (deferred[a.ID] != nil || a.Operation == "migrate_to") && !hurried[setOf(a)] {
			waits[a.ID] = true
			worthIt = worthIt || interrupts(a) && !m.rules.Resources[cib.BaseID(a.Primitive.ID)].Plain()
		}
	}
	if !worthIt {
		return nil
	}
	return waits
}

// awaitsUnheard reports whether an action would interrupt a service that an unheard member may keep from going on.
func (m *Machine) awaitsUnheard(a *pengine.GraphAction) bool {
	d, target := m.dc, a.Param("CRM_meta_migrate_target")
	if start := d.deferred[a.ID]; start != nil {
		target = start.Node
	} else if a.Operation != "migrate_to" {
		return false
	}
	return d.canWait[a.ID] && len(d.unheard) > 0 || slices.Contains(d.unheard, target)
}
