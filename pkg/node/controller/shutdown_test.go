package controller

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/node/exclusion"
)

func TestLeavingTargetStaysUntilTheMigrationHasEnded(t *testing.T) {
	w := slowMigration(t)
	target := w.nodes["n3"]
	target.m.Shutdown(w.now)
	w.pass(time.Second)
	w.view("n1", "n2", "n3")
	if w.pass(30 * time.Second); target.left {
		t.Fatal("the target has left while the guest may arrive")
	}
	w.await("the target stops the guest", func() bool { return w.ran("n3", "ip_stop_0") > 0 })
	target.m.Expects(w.now, nil)
	w.await("the target leaves", func() bool { return target.left })
}

func TestLeavingNodeMigratesWhatARefreshHasHidden(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.configure(`<operations>`, `<meta_attributes id="ip-meta"><nvpair id="ip-a" name="allow-migrate" value="true"/></meta_attributes><operations>`)
	w.publish(exclusion.Terms{})
	w.view("n2", "n1", "n3")
	w.awaitOwners("ip", "n1")
	w.awaitStatus("n2")
	source := w.nodes["n1"]
	source.slow["ip_monitor_0"] = 5 * time.Second
	source.m.Cleanup(w.now, "ip", "n1", "")
	w.pass(time.Second)
	source.m.Shutdown(w.now)
	w.await("the node leaves", func() bool { return source.left })
	if w.ran("n1", "ip_migrate_to_0") != 1 {
		t.Error("the node was let go before its guest had migrated")
	}
}
