package controller

import (
	"testing"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

func TestFailedStopOfRemovedResourceHoldsItsNamesake(t *testing.T) {
	const why = "vip waits: ip was removed, has not stopped on n1"
	for name, end := range map[string]func(w *world){
		"cleanup": func(w *world) { w.nodes["n3"].m.Cleanup(w.now, "ip", "", "") },
		"later stop": func(w *world) {
			n := w.nodes["n1"]
			op := n.ops["ip_stop_0"]
			op.TransitionKey = ""
			n.calls++
			n.m.Result(w.now, &lrmcore.Result{Op: op, CallID: n.calls, Status: lrmcore.Done, LastRCChange: w.now})
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, "n1", "n2", "n3")
			w.publish(exclusion.Terms{})
			w.view("n2", "n1", "n3")
			w.awaitOwners("ip", "n1")
			w.awaitStatus("n2")
			w.nodes["n1"].fail["ip_stop_0"] = lrmcore.ErrGeneric
			w.configure(`id="ip"`, `id="vip"`, `rsc="ip" node="n1"`, `rsc="vip" node="n3"`,
				`</resources>`, address("other", "10.0.0.2")+`</resources>`)
			w.publish(exclusion.Terms{})
			w.await("an unrelated address starts", func() bool { return w.owners("other") != "" })
			for _, dc := range []string{"n2", "n3"} {
				if dc == "n3" {
					w.view("n3", "n1", "n2")
				}
				w.await("the start is held", func() bool { return len(w.nodes[dc].m.dc.gate.blocked) > 0 })
				w.awaitStatus(dc)
				w.want("vip", "")
				w.wantBrake("n1", why)
			}
			if got := w.shown("n1", "ip"); got.status != "blocked on n1" || got.locate != "resource ip is running on: n1\n" {
				t.Errorf("the removed resource is shown as %q and %q", got.status, got.locate)
			}
			delete(w.nodes["n1"].running, "ip")
			w.nodes["n3"].hang["vip_monitor_5000"] = true // the reason must go before the transition ends
			end(w)
			w.awaitOwners("vip", "n3")
			w.awaitStatus("n3")
			w.wantBrake("n1", "")
		})
	}
}

// A new resource must not wait for the stop of one that has never run, as after a typing error.
func TestRemovedResourceThatNeverRanHoldsNothing(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.publish(exclusion.Terms{})
	w.view("n2", "n1", "n3")
	w.awaitOwners("ip", "n1")
	n := w.nodes["n1"]
	n.calls++
	n.m.Result(w.now, &lrmcore.Result{Op: lrmcore.Op{Resource: "typo", Class: "ocf", Provider: "test", Type: "db", Name: "stop", NeverRan: true},
		CallID: n.calls, RC: lrmcore.ErrGeneric, Status: lrmcore.Done})
	w.configure(`</resources>`, `<primitive id="db" class="ocf" provider="test" type="db"/></resources>`)
	w.publish(exclusion.Terms{})
	w.await("db starts", func() bool { return w.owners("db") != "" })
}

func TestFailedStopOfRemovedServiceHoldsEveryNewService(t *testing.T) {
	const old = `<primitive id="db" class="ocf" provider="test" type="db"/>`
	w := newWorld(t, "n1", "n2", "n3")
	w.publish(exclusion.Terms{})
	w.view("n2", "n1", "n3")
	w.configure(`</resources>`, old+`</resources>`)
	w.publish(exclusion.Terms{})
	w.await("db starts", func() bool { return w.owners("db") != "" })
	holder := w.owners("db")
	w.awaitStatus("n2")
	w.nodes[holder].fail["db_stop_0"] = lrmcore.ErrGeneric
	w.configure(old, `<primitive id="next" class="ocf" provider="test" type="other"/>`)
	w.publish(exclusion.Terms{})
	w.await("the start is held", func() bool { return len(w.nodes["n2"].m.dc.gate.blocked) > 0 })
	w.awaitStatus("n2")
	w.want("next", "")
	w.wantBrake(holder, "next waits: db was removed, has not stopped on "+holder)
}
