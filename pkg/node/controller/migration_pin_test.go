package controller

import (
	"testing"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

func TestMigrationIsFinishedInANewView(t *testing.T) {
	const ban = `<rsc_location id="ban" rsc="ip" node="n3" score="-INFINITY"/>`
	for constraint, starts := range map[string]int{"": 1, ban: 2} {
		w := newWorld(t, "n1", "n2", "n3")
		w.configure(`<operations>`, `<meta_attributes id="ip-meta"><nvpair id="ip-a" name="allow-migrate" value="true"/></meta_attributes><operations>`)
		w.publish(exclusion.Terms{})
		w.expired["n2"] = true
		w.view("n1", "n3")
		w.awaitOwners("ip", "n1")
		w.nodes["n1"].slow["ip_migrate_to_0"] = 5 * time.Second
		w.configure(`rsc="ip" node="n1"`, `rsc="ip" node="n3"`)
		w.await("the migration begins", func() bool { return w.ran("n1", "ip_migrate_to_0") == 1 })
		target := w.nodes["n3"].m
		target.Expects(w.now, []lrmcore.Op{{Resource: "ip", Class: "ocf", Provider: "heartbeat", Type: "IPaddr"}})
		w.configure(`rsc="ip" node="n3"`, `rsc="ip" node="n1"`, `</constraints>`, constraint+`</constraints>`)
		w.view("n1", "n3", "n2")
		w.await("the target acts", func() bool { return w.ran("n3", "ip_migrate_from_0")+w.ran("n3", "ip_stop_0") > 0 })
		target.Expects(w.now, nil)
		w.awaitOwners("ip", "n1")
		if got := w.ran("n1", "ip_start_0"); got != starts {
			t.Errorf("%q: %d starts, want %d", constraint, got, starts)
		}
	}
}

func TestMigrationToALostTargetDoesNotEndOnAnother(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.configure(`<operations>`, `<meta_attributes id="ip-meta"><nvpair id="ip-a" name="allow-migrate" value="true"/></meta_attributes><operations>`)
	w.publish(exclusion.Terms{})
	w.view("n1", "n2", "n3")
	w.awaitOwners("ip", "n1")
	w.nodes["n1"].slow["ip_migrate_to_0"] = 15 * time.Second
	w.configure(`rsc="ip" node="n1"`, `rsc="ip" node="n3"`, `</constraints>`, `<rsc_location id="ban" rsc="ip" node="n1" score="-INFINITY"/></constraints>`)
	w.await("the migration begins", func() bool { return w.ran("n1", "ip_migrate_to_0") == 1 })
	w.expired["n3"] = true
	w.view("n1", "n2")
	w.awaitOwners("ip", "n2")
	if from, starts := w.ran("n2", "ip_migrate_from_0"), w.ran("n2", "ip_start_0"); from != 0 || starts != 1 {
		t.Errorf("n2 ran migrate_from %d times and start %d times", from, starts)
	}
}
