package controller

import "github.com/quorate/quorate/pkg/fencing"

// withLastFailure adds to a fencing that the cluster has decided on the resource that failed
// last on its target. Fencing erases that failure, and nothing else would show a loop.
func (m *Machine) withLastFailure(e fencing.Event) fencing.Event {
	if e.Client != fencingClient || e.Action == "on" {
		return e
	}
	hist, newest := m.historyKnownOf(e.Target), int64(-1)
	for id := range hist.rsc {
		op := hist.failure(id)
		if op == nil || op.Get("operation") == "monitor" && op.Get("interval") == "0" { // a probe that found it running
			continue
		}
		if call := number(op.Get("call-id")); call > newest || call == newest && id < e.After {
			e.After, newest = id, call
		}
	}
	return e
}

// historyKnownOf also serves the member that fences the DC, with what that has last told.
func (m *Machine) historyKnownOf(node string) *history {
	if m.dc != nil && m.dc.byName(node) != nil {
		return m.dc.byName(node).hist
	}
	hist := newHistory()
	for _, rsc := range m.knownStatus()[node].Path("lrm", "lrm_resources").All("lrm_resource") {
		hist.set(rsc)
	}
	return hist
}
