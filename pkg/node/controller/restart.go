package controller

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
)

// Memory is what decides where resources run, and what neither probes nor other members would tell
// a daemon that replaces this one.
type Memory struct {
	// Tickets tells that those in the configuration count.
	Tickets bool `json:"tickets,omitempty"`
	// Failed are the lrm_resource elements of what has failed here and is stopped. The effect of
	// on-fail=standby and on-fail=stop lasts as long as they do.
	Failed []string `json:"failed,omitempty"`
	// Failing are those of active resources whose last result is a failed monitor, with only that entry.
	Failing []string `json:"failing,omitempty"`
	// Locks are node_state elements with nothing but shutdown locks.
	Locks []string `json:"locks,omitempty"`
	// PeerDelay is the fencing delay that half of a pair gives its lost peer.
	PeerDelay time.Duration `json:"peer_delay_ns,omitempty"`
}

// Memory returns what [Machine.Resume] takes.
func (m *Machine) Memory() Memory {
	failures := map[string]*cib.Element{}
	for attr := range m.attrs {
		if id, _ := failureParts(attr); m.hist.failure(id) != nil {
			failures[id] = m.hist.rsc[id]
		}
	}
	saved := Memory{Tickets: m.tickets, Locks: m.savedLocks(), PeerDelay: m.peerDelay}
	for _, id := range slices.Sorted(maps.Keys(failures)) {
		rsc, failure := failures[id], m.hist.failure(id)
		newer := func(op *cib.Element) bool {
			return op.Get("op-status") != "-1" && number(op.Get("call-id")) > number(failure.Get("call-id"))
		}
		if !mayBeActive(rsc) {
			saved.Failed = append(saved.Failed, compact(rsc))
		} else if number(failure.Get("interval")) > 0 && !slices.ContainsFunc(rsc.Children, newer) {
			saved.Failing = append(saved.Failing, compact(rsc.WithChildren(failure)))
		}
	}
	for _, rsc := range m.failing {
		saved.Failing = append(saved.Failing, compact(rsc))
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
	m.failing, m.peerDelay = m.parseAll(source, saved.Failing...), saved.PeerDelay
	for _, rsc := range m.parseAll(source, saved.Failed...) {
		m.hist.set(rsc)
		m.dropRecurring(rsc.ID())
		for _, op := range rsc.Children {
			m.callsBefore = max(m.callsBefore, int(number(op.Get("call-id"))))
		}
	}
}

// restoreFailure enters the failed monitor from before a restart again, after a probe whose failure was tolerated.
// A dead resource under on-fail=block would otherwise count as running, and its dependants would start.
func (m *Machine) restoreFailure(r *lrmcore.Result) {
	i := slices.IndexFunc(m.failing, func(rsc *cib.Element) bool { return rsc.ID() == r.Op.Resource })
	if i < 0 {
		return
	}
	if failure := m.failing[i].First("lrm_rsc_op"); r.Tolerated && failure != nil {
		m.callsBefore++
		m.hist.merge(m.failing[i].WithChildren(failure.WithAttr("call-id", strconv.Itoa(r.CallID+1))))
	}
	m.failing = slices.Delete(m.failing, i, i+1)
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
