package controller

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/node/exclusion"
)

func TestAwaitedStopHoldsUpOnlyWhatIsTiedToIt(t *testing.T) {
	const plain = `<primitive id="db" class="ocf" provider="heartbeat" type="Dummy">`
	const off = plain + `<meta_attributes id="db-meta"><nvpair id="db-role" name="target-role" value="Stopped"/></meta_attributes>`
	for name, interrupt := range map[string]func(w *world){
		"enabled again": func(w *world) { w.configure(off, plain) },
		"ip's history is lost": func(w *world) {
			w.configure(off, plain)
			w.pass(time.Second)
			w.nodes["n1"].hang["ip_monitor_0"] = true
			w.nodes["n2"].m.Cleanup(w.now, "ip", "", "")
		},
		"refreshed": func(w *world) { w.configure(off, plain); w.nodes["n2"].m.Cleanup(w.now, "db", "", "") },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, "n1", "n2", "n3")
			w.beforeEdit = func() { w.publish(exclusion.Terms{}) }
			w.configure(`</primitive>`, twoResources+`<primitive id="app" class="ocf" provider="heartbeat" type="Dummy"/>`+
				`<clone id="nets"><primitive id="net" class="ocf" provider="heartbeat" type="Dummy"/></clone>`,
				`<constraints>`, `<constraints><rsc_order id="o1" first="db" then="app"/><rsc_order id="o2" first="nets" then="db"/><rsc_order id="o3" first="nets" then="ip"/>`+
					`<rsc_colocation id="apart" rsc="ip" with-rsc="db" score="-50"/><rsc_location id="d" rsc="db" node="n3" score="500"/><rsc_location id="a" rsc="app" node="n3" score="500"/>`)
			w.shared = map[string]bool{"net": true}
			w.view("n2", "n1", "n3")
			w.awaitOwners("app", "n3")
			w.awaitOwners("ip", "n1")
			w.nodes["n3"].slow["db_stop_0"] = 15 * time.Second
			w.configure(plain, off)
			w.pass(2 * time.Second)
			interrupt(w)
			w.pass(2 * time.Second)
			w.crash("n1", "n2", "n3")
			w.expired["n1"] = true
			w.pass(5 * time.Second)
			if w.want("app", ""); w.owners("ip") == "" {
				t.Error("ip waits for the stop of db")
			}
			if state := w.nodes["n2"].m.state; state == Idle {
				t.Errorf("the DC is in %v before the stop has ended", state)
			}
			w.awaitOwners("app", "n3")
			if w.want("db", "n3"); w.ran("n3", "db_stop_0") != 1 {
				t.Errorf("db was stopped %d times", w.ran("n3", "db_stop_0"))
			}
		})
	}
}
