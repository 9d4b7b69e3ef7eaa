package controller

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/lrm/lrmcore"
)

// An instance that cannot be stopped counts as promoted, unless it was only ever found crashed
// and another one is working in that role.
func TestCrashedPrimaryBesideAWorkingOne(t *testing.T) {
	for _, tc := range []struct {
		name        string
		found, peer int
		counts      bool
	}{
		{"crashed beside a primary", lrmcore.FailedPromoted, lrmcore.RunningPromoted, false},
		{"crashed beside a standby", lrmcore.FailedPromoted, lrmcore.OK, true},
		{"working beside a primary", lrmcore.RunningPromoted, lrmcore.RunningPromoted, true},
	} {
		w := newWorld(t, "n1", "n2", "n3")
		w.view("n1", "n2", "n3")
		dc := w.nodes["n1"].m
		report := func(node, name string, call, rc int) {
			m := New(Config{Self: node})
			if name == "stop" {
				m.noteRole(&lrmcore.Result{Op: lrmcore.Op{Resource: "db", Name: "monitor"}, RC: tc.found})
			}
			m.Result(w.now, &lrmcore.Result{Op: lrmcore.Op{Resource: "db", Class: "ocf", Type: "db", Name: name, TransitionKey: "1:1:0:x"}, CallID: call, RC: rc})
			dc.dc.nodes[node].hist.set(m.hist.rsc["db"])
			dc.dc.nodes[node].dirty()
		}
		report("n1", "monitor", 1, tc.peer)
		report("n2", "stop", 3, lrmcore.ErrGeneric)
		if counts := strings.Contains(compact(dc.sparePrimaries(dc.Document())), `id="db_promote_0"`); counts != tc.counts {
			t.Errorf("%s: it counts as promoted: %t", tc.name, counts)
		}
	}
}
