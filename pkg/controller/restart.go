package controller

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
)

// Memory is what decides where resources run, and what neither probes nor other members would tell
// a daemon that replaces this one.
type Memory struct {
	// Tickets tells that those in the configuration count.
	Tickets bool `json:"tickets,omitempty"`
	// Failed are the lrm_resource elements of what has failed here and is stopped. The effect of
	// on-fail=standby and on-fail=stop lasts as long as they do.
	Failed []string `json:"failed,omitempty"`
	// Locks are node_state elements with nothing but shutdown locks.
	Locks []string `json:"locks,omitempty"`
}

// Memory returns what [Machine.Resume] takes.
func (m *Machine) Memory() Memory {
	failures := map[string]*cib.Element{}
	for attr := range m.attrs {
		if id, _ := failureParts(attr); m.hist.failure(id) != nil && !mayBeActive(m.hist.rsc[id]) {
			failures[id] = m.hist.rsc[id]
		}
	}
	saved := Memory{Tickets: m.tickets, Locks: m.savedLocks()}
	for _, id := range slices.Sorted(maps.Keys(failures)) {
		saved.Failed = append(saved.Failed, compact(failures[id]))
	}
	return saved
}

func (m *Machine) savedLocks() (saved []string) {
	if !m.locking() {
		return nil
	}
	states := m.before
	if m.dc != nil {
		states = m.dc.elements()
	} else if m.view.Quorum {
		states = slices.Collect(maps.Values(m.shownNodes()))
	}
	for _, state := range states {
		if locks := locksOf(state); len(locks) > 0 {
			saved = append(saved, compact(withResources(state, locks)))
		}
	}
	slices.Sort(saved)
	return saved
}

// Resume takes the memory of a daemon that ran until a moment ago. It comes before [Machine.Inherits],
// which is newer.
func (m *Machine) Resume(saved Memory) {
	const source = "status from before the restart"
	m.tickets, m.before = saved.Tickets, m.parseAll(source, saved.Locks...)
	for _, rsc := range m.parseAll(source, saved.Failed...) {
		m.hist.set(rsc)
		m.dropRecurring(rsc.ID())
		for _, op := range rsc.Children {
			m.callsBefore = max(m.callsBefore, int(number(op.Get("call-id"))))
		}
	}
}

// OnlyMonitorsFailed reports whether this node counts no failure of any other operation of a resource.
func (m *Machine) OnlyMonitorsFailed(resource string) bool {
	for attr := range m.attrs {
		if _, operation := failureParts(attr); failureOf(attr, resource) && !strings.HasPrefix(operation, "monitor_") {
			return false
		}
	}
	return true
}
