package controller

import (
	"testing"
	"time"
)

// shutdown-lock (Pacemaker Explained, "Cluster-Wide Configuration"): what a node ran that
// was shut down waits for it, whoever is the DC meanwhile, for shutdown-lock-limit at most.
func TestShutdownLock(t *testing.T) {
	for _, limit := range []string{"0", "2min", "24h"} {
		w := newWorld(t, "n1", "n2", "n3")
		w.configure(`<nvpair id="o-s"`, `<nvpair id="o-l" name="shutdown-lock" value="true"/><nvpair id="o-m" name="shutdown-lock-limit" value="`+limit+`"/><nvpair id="o-s"`)
		w.view("n1", "n2", "n3") // the DC itself leaves
		w.pass(time.Second)
		w.want("ip", "n1")
		w.nodes["n1"].m.Shutdown(w.now)
		w.pass(time.Second)
		if !w.nodes["n1"].left {
			t.Fatal("n1 may not leave")
		}
		w.nodes["n1"].up = false
		w.expired["n1"] = true
		w.view("n2", "n3")
		w.pass(20 * time.Second)
		w.want("ip", "")
		w.view("n3", "n2")
		w.pass(20 * time.Second)
		w.want("ip", "")
		if limit == "24h" { // too long for the administrator, who is not on the DC
			w.nodes["n2"].m.Cleanup(w.now, "ip", "n1", "")
		}
		if limit != "0" {
			w.pass(2 * time.Minute)
			if w.owners("ip") == "" {
				t.Fatal("ip waits for ever")
			}
			continue
		}
		w.boot("n1")
		w.view("n3", "n1", "n2")
		w.pass(2 * time.Second)
		w.want("ip", "n1")
		// It is over then: another death is no shutdown.
		w.crash("n1", "n3", "n2")
		w.expired["n1"] = true
		w.pass(2 * time.Second)
		if w.owners("ip") == "" {
			t.Error("ip waits for a node that has died")
		}
	}
}
