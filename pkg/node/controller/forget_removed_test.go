package controller

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

func TestCleanupOfARemovedResourceNeedsAProbe(t *testing.T) {
	for name, cleanup := range map[string]func(w *world){
		"alone":       func(w *world) { w.nodes["n3"].m.Cleanup(w.now, "ip", "", "") },
		"with others": func(w *world) { w.nodes["n3"].m.CleanupAll(w.now, []string{"ip", "other"}, "", "") },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, "n1", "n2", "n3")
			w.publish(exclusion.Terms{})
			w.view("n2", "n1", "n3")
			w.awaitOwners("ip", "n1")
			w.nodes["n1"].fail["ip_stop_0"] = lrmcore.ErrGeneric
			w.configure(`id="ip"`, `id="vip"`, `rsc="ip" node="n1"`, `rsc="vip" node="n3"`)
			w.publish(exclusion.Terms{})
			w.await("the start is held", func() bool { return len(w.nodes["n2"].m.dc.gate.blocked) > 0 })
			cleanup(w)
			w.pass(10 * time.Second)
			if w.want("vip", ""); !w.logged("the cleanup of ip has no effect") {
				t.Error("the log does not tell that the cleanup was overruled")
			}
			if why := w.nodes["n2"].m.dc.nodes["n1"].hist.failure("ip").Get("exit-reason"); !strings.Contains(why, "has no effect") {
				t.Errorf("the status gives the reason %q", why)
			}
			// An agent that cannot tell must not block the cluster for good.
			w.nodes["n1"].fail["ip_monitor_0"] = lrmcore.ErrGeneric
			cleanup(w)
			w.awaitOwners("vip", "n3")
		})
	}
}

func TestRefreshDoesNotSpareARemovedResourceItsStop(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.beforeEdit = func() { w.publish(exclusion.Terms{}) }
	w.configure(`</primitive>`, twoResources, `<constraints>`, `<constraints><rsc_order id="o1" first="ip" then="db"/>`)
	w.view("n2", "n1", "n3")
	w.pass(2 * time.Second)
	w.nodes[w.owners("db")].slow["db_stop_0"] = 10 * time.Second
	w.beforeEdit = func() {
		former := w.nodes["n2"].m.rules
		w.publish(exclusion.Terms{})
		w.nodes["n2"].m.rules.RetainOrder(former, func(string) bool { return true })
	}
	w.configure(`id="ip"`, `id="vip"`, `rsc="ip" node="n1"`, `rsc="vip" node="n3"`, `first="ip"`, `first="vip"`, `id="db"`, `id="sql"`, `then="db"`, `then="sql"`)
	w.pass(2 * time.Second)
	w.want("ip", "n1")
	w.nodes["n3"].m.CleanupAll(w.now, []string{"ip", "db"}, "", "")
	w.awaitOwners("vip", "n3")
	w.want("ip", "")
}
