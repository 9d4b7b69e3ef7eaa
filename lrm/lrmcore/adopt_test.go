package lrmcore

import (
	"syscall"
	"testing"
	"time"
)

func TestProbeFailsForWhatTheGuardCannotLearnOf(t *testing.T) {
	for _, c := range []struct {
		name                     string
		journal                  error
		known, unmanaged, shared bool
		found, want              int
	}{
		{name: "recorded"},
		{name: "unrecorded", journal: syscall.ENOSPC, want: ErrGeneric},
		{name: "recorded in the reserve", journal: ReserveError{syscall.ENOSPC}},
		{name: "recorded earlier", journal: syscall.ENOSPC, known: true},
		{name: "unmanaged", journal: syscall.ENOSPC, unmanaged: true},
		{name: "shared", journal: syscall.ENOSPC, shared: true},
		{name: "primary", journal: syscall.ENOSPC, shared: true, found: RunningPromoted, want: FailedPromoted},
	} {
		got, now := -1, time.Now()
		core := New(1, func(r Result) { got = r.RC })
		core.RecordWith(func() error { return c.journal })
		if c.known {
			core.Inherit(Leftover{Op: op("db", "start"), Active: true})
		}
		probe := op("db", "monitor")
		probe.Unmanaged, probe.Shared = c.unmanaged, c.shared
		core.Submit(probe, now)
		for _, e := range core.Tick(now) {
			core.Finished(e, Result{Op: *e.Op(), Status: Done, RC: c.found}, now)
		}
		if held := core.Held(); got != c.want || len(held) != 1 || held[0].Op.NeverRan {
			t.Errorf("%s: code %d, want %d; held: %+v", c.name, got, c.want, held)
		}
	}
}
