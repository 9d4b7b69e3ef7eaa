package controller

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/node/exclusion"
)

var keepsDB = exclusion.Terms{Holds: map[string]time.Duration{"db": exclusion.Kept, "app": exclusion.Kept}}

// loseKeeper loses a node that keeps db and app for as long as it is away.
func (w *world) loseKeeper(node string, members ...string) {
	w.publishOf(node, keepsDB)
	w.crash(node, members...)
	w.expired[node] = true
	w.pass(time.Second)
}

func (w *world) refresh(dc, resource string) {
	w.nodes[dc].m.Cleanup(w.now, resource, "", "")
	w.pass(10 * time.Second)
}

func TestCopyBesideALostOwnerIsStopped(t *testing.T) {
	w := withN1(t, false)
	w.loseKeeper("n3", "n2", "n1")
	w.nodes["n1"].running["db"] = true
	w.refresh("n2", "db")
	if w.ran("n1", "db_stop_0") != 1 || w.ran("n1", "db_start_0")+w.ran("n2", "db_start_0") > 0 {
		t.Fatalf("db runs on %q", w.owners("db"))
	}
	if err := w.confirm("n2", "n3"); err != nil {
		t.Fatal(err)
	}
	w.await("app starts", func() bool { return w.ran("n1", "app_start_0")+w.ran("n2", "app_start_0") == 1 })
}

// The terms of the lost node name db too, but its history shows that it did not run it.
func TestOnlyCopyStaysBesideALostNode(t *testing.T) {
	w := withN1(t, false)
	w.loseKeeper("n1", "n2", "n3")
	w.refresh("n2", "db")
	if w.ran("n3", "db_stop_0") > 0 {
		t.Error("the only copy was stopped")
	}
}

func TestPrimaryBesideALostPrimaryIsDemoted(t *testing.T) {
	w := withPrimary(t)
	w.loseKeeper("n3", "n2", "n1")
	w.nodes["n1"].running["db promoted"] = true
	w.refresh("n2", "db")
	if w.ran("n1", "db_demote_0") != 1 || w.ran("n1", "db_stop_0")+w.ran("n2", "db_stop_0")+w.ran("n2", "db_promote_0") > 0 {
		t.Errorf("db runs on %q and is promoted on %q", w.owners("db"), w.owners("db promoted"))
	}
}
