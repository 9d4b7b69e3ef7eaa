package lrmcore

import (
	"slices"
	"testing"
	"time"
)

func TestRouteIsMonitoredWhenAnAddressIsPutBack(t *testing.T) {
	core, now := New(4, func(Result) {}), time.Unix(1000, 0)
	// settle lets everything succeed that is due, and returns its names.
	settle := func() (done []string) {
		for range 5 {
			_, force := core.Step(now)
			for _, op := range force {
				core.Forced(Result{Op: op, Seen: AddressGone}, now)
			}
			for _, e := range core.Tick(now) {
				done = append(done, e.Op().Name+" "+e.Op().Resource)
				core.Finished(e, Result{Op: *e.Op(), Status: Done}, now)
			}
		}
		return done
	}
	for _, agent := range []string{"IPaddr2", "Route", "Dummy"} {
		op := Op{Resource: agent, Class: "ocf", Provider: "heartbeat", Type: agent, Name: "start", Timeout: time.Minute}
		core.Submit(op, now)
		op.Name, op.Interval = "monitor", time.Hour
		core.Submit(op, now)
	}
	settle()
	core.StopBy(StopPlan{Rule: func(op *Op, _ bool) StopRule {
		if op.Type == "IPaddr2" {
			return StopRule{Address: true, Begin: now.Add(time.Minute), Force: now, StopTimeout: time.Minute}
		}
		return StopRule{Begin: now.Add(time.Minute), StopTimeout: time.Minute}
	}, Requires: func(string) []string { return nil }}, now)
	settle()
	core.Resume(AddressesReturn)
	if done := settle(); !slices.Equal(done, []string{"start IPaddr2", "monitor Route"}) {
		t.Errorf("after the lease has returned: %q", done)
	}
}
