package controller

import (
	"testing"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
)

func TestFailedMonitorOutlastsARestartIfTheProbeFailsToo(t *testing.T) {
	for _, dead := range []bool{true, false} {
		w := newWorld(t, "n1", "n2")
		old, next := w.nodes["n1"].m, w.nodes["n2"].m
		old.Result(w.now, &lrmcore.Result{Op: lrmcore.Op{Resource: "ip", Name: "start"}, CallID: 8})
		old.Result(w.now, &lrmcore.Result{Op: lrmcore.Op{Resource: "ip", Name: "monitor", Interval: time.Second}, CallID: 9, RC: lrmcore.NotRunning})
		old.Attribute(w.now, "fail-count-ip#monitor_1000", new("1"))
		next.Resume(old.Memory())
		next.Result(w.now, &lrmcore.Result{Op: lrmcore.Op{Resource: "ip", Name: "monitor", TransitionKey: "1:1:7:x"}, CallID: 1, Tolerated: dead})
		if got := next.hist.hasFailed("ip") && next.hist.failure("ip").Get("call-id") == "2"; got != dead {
			t.Errorf("dead: %v; history: %s", dead, compact(next.hist.rsc["ip"]))
		}
	}
}
