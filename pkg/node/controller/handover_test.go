package controller

import (
	"strings"
	"testing"
	"time"
)

// A node that wants to leave asks the next DC too: the one that it asked is gone.
func TestLeavingOutlivesTheDC(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.view("n2", "n1", "n3")
	w.pass(time.Second)
	w.want("ip", "n1")
	w.nodes["n2"].up, w.expired["n2"] = false, true
	w.nodes["n1"].m.Shutdown(w.now)
	w.settle()
	w.view("n3", "n1")
	w.pass(3 * time.Second)
	w.want("ip", "n3")
	if !w.nodes["n1"].left {
		t.Errorf("n1 has not left\n%s", strings.Join(w.log, "\n"))
	}
}

// The next DC knows that an operation in flight was to begin later.
func TestDelayIsInheritedByTheNextDC(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.configure(`<nvpair id="o-s"`, `<nvpair id="o-d" name="cluster-delay" value="10s"/><nvpair id="o-s"`, `interval="5s" timeout="5s"`, `interval="5s" timeout="5s" start-delay="2min"`)
	w.nodes["n1"].slow["ip_monitor_5000"] = 2 * time.Minute
	w.view("n2", "n1", "n3")
	w.pass(2 * time.Second)
	w.nodes["n2"].up, w.expired["n2"] = false, true
	w.view("n3", "n1")
	w.pass(3 * time.Minute)
	if w.logged("timed out") || w.ran("n1", "ip_monitor_5000") != 1 {
		t.Errorf("the monitor is given up, or commanded again\n%s", strings.Join(w.log, "\n"))
	}
}

// After a stop nothing is said any more of what was repeated before it.
func TestStopEndsTheRecordOfMonitors(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.view("n2", "n1", "n3")
	w.pass(time.Second)
	w.configure(`node="n1" score="200"`, `node="n3" score="200"`)
	w.pass(3 * time.Second)
	w.want("ip", "n3")
	text := compact(w.nodes["n2"].m.Document())
	if n := strings.Count(text, `id="ip_monitor_5000"`); n != 1 {
		t.Errorf("%d records of the monitor, want that of n3 only\n%s", n, text)
	}
}

// A cib.xml that was edited by hand and kept its version is the newest all the same.
func TestCandidateOfTheSameVersion(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	n3 := w.nodes["n3"]
	n3.m = New(Config{Self: "n3", UUID: "uuid-n3", TransitionerID: "te-n3", Candidate: strings.Replace(worldCIB, "10.0.0.1", "10.0.0.9", 1)})
	n3.m.Configuration(w.now, w.config)
	found := ""
	w.onImport = func(e Import) { found = compact(e.Root) }
	w.view("n2", "n1", "n3")
	w.pass(time.Second)
	if !strings.Contains(found, "10.0.0.9") {
		t.Errorf("imported %q\n%s", found, strings.Join(w.log, "\n"))
	}
}
