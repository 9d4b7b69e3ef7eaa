package controller

import "github.com/quorate/quorate/pkg/fencing"

// withLastFailure adds to a fencing that the cluster has decided on the resource that failed
// last on its target. Fencing erases that failure, and nothing else would show a loop.
func (m *Machine) withLastFailure(e fencing.Event) fencing.Event {
	if m.dc == nil || e.Client != fencingClient || e.Action == "on" || m.dc.byName(e.Target) == nil {
		return e
	}
	hist, newest := m.dc.byName(e.Target).hist, int64(-1)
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
