package controller

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/node/exclusion"
)

// The instance is not promoted, so no demotion is planned, and the ordering blocks the address's stop.
func TestOrderingDoesNotHoldALeavingNode(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.shared = map[string]bool{"db": true}
	w.configure(`</resources>`, promotable,
		`</constraints>`, `<rsc_order id="o" first="dbs" first-action="demote" then="ip" then-action="stop" symmetrical="false"/></constraints>`)
	w.publish(exclusion.Terms{})
	w.view("n2", "n1", "n3")
	w.awaitOwners("ip", "n1")
	w.awaitOwners("db", "n1 n2 n3")
	for _, n := range w.nodes {
		n.m.Shutdown(w.now)
	}
	w.await("the holder of the address may leave", func() bool { return w.nodes["n1"].left })
	if !w.logged("an ordering blocks") {
		t.Error("the ordering has blocked nothing")
	}
}

func TestStartupProbesCannotBeTurnedOff(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.configure(`<nvpair id="o-s"`, `<nvpair id="o-p" name="enable-startup-probes" value="false"/><nvpair id="o-s"`)
	w.nodes["n3"].running["ip"] = true
	w.view("n1", "n2", "n3")
	w.awaitOwners("ip", "n1")
	if w.ran("n3", "ip_stop_0") != 1 {
		t.Error("the first copy was not stopped")
	}
}

func TestLostNodeIsEnteredAgain(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.publish(exclusion.Terms{Holds: map[string]time.Duration{"ip": exclusion.Kept}})
	w.view("n2", "n1", "n3")
	w.awaitOwners("ip", "n1")
	w.crash("n1", "n2", "n3")
	var entered AddNode
	w.onAddNode = func(e AddNode) { entered = e }
	whole := w.config
	config := w.config.First("configuration")
	nodes := config.First("nodes")
	for _, node := range nodes.Children {
		if node.Get("uname") == "n1" {
			w.config = w.config.WithReplaced(config, config.WithReplaced(nodes, nodes.WithReplaced(node, nil)))
		}
	}
	w.nodes["n2"].m.Configuration(w.now, w.config)
	w.await("n1 is entered under its old id", func() bool { return entered == AddNode{"n1", "1"} })

	// "crm node delete" deletes it twice in a row.
	entered, began := AddNode{}, w.now
	w.nodes["n2"].m.Configuration(w.now, whole)
	w.nodes["n2"].m.Configuration(w.now, w.config)
	w.await("n1 is entered once more", func() bool { return entered == AddNode{"n1", "1"} })
	if waited := w.now.Sub(began); waited >= addRetry/2 {
		t.Errorf("n1 was missing from the configuration for %v", waited)
	}
}
