package controller

import (
	"testing"
	"time"
)

// A report that a member sent before a start reached it does not erase that start.
func TestStartInTransitStaysPending(t *testing.T) {
	for _, cleaned := range [][]string{{"ip"}, {"ip", "other"}} {
		w := newWorld(t, "n1", "n2", "n3")
		var starts []Send
		w.hold = func(_ string, e Send) bool {
			start := e.msg.Command != nil && e.msg.Command.Operation == "start"
			if start {
				starts = append(starts, e)
			}
			return start
		}
		w.view("n2", "n1", "n3")
		w.pass(time.Second)
		w.nodes["n3"].m.Attribute(w.now, "site-name", ptr("a")) // aborts the transition
		w.pass(time.Second)
		w.nodes["n1"].m.CleanupAll(w.now, cleaned, "n1", "")
		w.settle()
		dc := w.nodes["n2"].m.dc
		if len(starts) != 1 || dc.inFlight("n1", "ip", "ip_start_0") == "" {
			t.Fatalf("cleanup of %v: %d starts, history %v", cleaned, len(starts), dc.nodes["n1"].hist.rsc["ip"])
		}
		w.nodes["n1"].m.Take(w.now, "n2", starts[0])
		w.pass(2 * time.Second)
		if w.want("ip", "n1"); dc.inFlight("n1", "ip", "ip_start_0") != "" {
			t.Error("the start is pending after its result")
		}
	}
}
