package controller

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// slowMigration returns a world in which ip has begun to migrate from n1 to n3, and db runs on n2.
func slowMigration(t *testing.T) *world {
	w := newWorld(t, "n1", "n2", "n3")
	w.configure(`<operations>`, `<meta_attributes id="ip-meta"><nvpair id="ip-a" name="allow-migrate" value="true"/></meta_attributes>`+
		`<operations><op id="ip-to" name="migrate_to" interval="0" timeout="200s"/>`, `</primitive>`, twoResources,
		`</constraints>`, `<rsc_location id="db-l" rsc="db" node="n2" score="INFINITY"/></constraints>`)
	w.publish(exclusion.Terms{})
	w.view("n1", "n2", "n3")
	w.awaitOwners("ip", "n1")
	w.awaitOwners("db", "n2")
	w.nodes["n1"].slow["ip_migrate_to_0"] = time.Minute
	w.configure(`rsc="ip" node="n1"`, `rsc="ip" node="n3"`)
	w.await("the migration begins", func() bool { return w.ran("n1", "ip_migrate_to_0") == 1 })
	w.nodes["n3"].m.Expects(w.now, []lrmcore.Op{{Resource: "ip", Class: "ocf", Provider: "heartbeat", Type: "IPaddr"}})
	w.pass(time.Second)
	return w
}

// endMigration lets that migration end, and checks that ip comes to rest on a node after so many restarts.
func (w *world) endMigration(owner string, restarts int) {
	w.t.Helper()
	w.pass(45 * time.Second)
	w.await("the target acts", func() bool { return w.ran("n3", "ip_migrate_from_0")+w.ran("n3", "ip_stop_0") > 0 })
	w.nodes["n3"].m.Expects(w.now, nil)
	w.pass(5 * time.Second)
	w.want("ip", owner)
	starts := 0
	for _, n := range w.names() {
		starts += w.ran(n, "ip_start_0")
	}
	if to, from := w.ran("n1", "ip_migrate_to_0"), w.ran("n3", "ip_migrate_from_0"); starts != 1+restarts || to != 1 || from != 1 {
		w.t.Errorf("start ran %d times, migrate_to %d times and migrate_from %d times\n%s", starts, to, from, strings.Join(w.log, "\n"))
	}
	if dc := w.nodes["n1"].m; dc.State() != Idle || len(dc.dc.carried)+len(dc.dc.detached) > 0 {
		w.t.Errorf("the DC is in %s with %v and %v", dc.State(), dc.dc.carried, dc.dc.detached)
	}
}

func (w *world) failAndRecover(node, resource string) {
	w.t.Helper()
	delete(w.nodes[node].running, resource)
	w.repeatMonitor(node, resource)
	w.pass(1500 * time.Millisecond)
	w.want(resource, node)
}

func TestMigrationHoldsUpNoRecovery(t *testing.T) {
	w := slowMigration(t)
	for range 3 { // and again beside the transition that took the migration over
		w.failAndRecover("n2", "db")
	}
	w.endMigration("n3", 0)
}

func TestDetachedMigrationEndsBeforeItsTargetIsVacated(t *testing.T) {
	for _, recovery := range []bool{false, true} {
		w := slowMigration(t)
		if recovery {
			w.failAndRecover("n2", "db")
		}
		w.configure(`</constraints>`, `<rsc_location id="ban" rsc="ip" node="n3" score="-INFINITY"/><rsc_location id="next" rsc="ip" node="n2" score="INFINITY"/></constraints>`)
		w.endMigration("n2", 0)
	}
}

func TestEditDuringAMigrationTakesEffectAfterIt(t *testing.T) {
	w := slowMigration(t)
	w.configure(`<meta_attributes id="ip-meta">`, `<instance_attributes id="ip-new"><nvpair id="ip-x" name="x" value="2"/></instance_attributes><meta_attributes id="ip-meta">`)
	w.endMigration("n3", 1)
}
