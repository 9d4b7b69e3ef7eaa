package controller

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/node/exclusion"
)

// twoAddresses has ip with 10.0.0.1 on n1, and other with 10.0.0.2 on n3.
func twoAddresses(t *testing.T) *world {
	w := newWorld(t, "n1", "n2", "n3")
	w.publish(exclusion.Terms{})
	w.view("n2", "n1", "n3")
	w.configure(`</resources>`, `<primitive id="other" class="ocf" provider="heartbeat" type="IPaddr"><instance_attributes id="o-p">`+
		`<nvpair id="o-p-ip" name="ip" value="10.0.0.2"/></instance_attributes></primitive></resources>`,
		`</constraints>`, `<rsc_location id="l2" rsc="other" node="n3" score="200"/></constraints>`)
	w.publish(exclusion.Terms{})
	w.awaitOwners("ip", "n1")
	w.awaitOwners("other", "n3")
	w.awaitStatus("n2")
	return w
}

func TestReassignedParametersWaitForTheirStop(t *testing.T) {
	inherits := func(w *world) bool {
		return w.owners("other") != "" && w.nodes["n3"].ops["other_start_0"].Params["ip"] == "10.0.0.1"
	}
	for name, edits := range map[string][][]string{
		"one edit":  {{`"10.0.0.1"`, `"10.0.0.3"`, `"10.0.0.2"`, `"10.0.0.1"`}},
		"two edits": {{`"10.0.0.1"`, `"10.0.0.3"`}, {`"10.0.0.2"`, `"10.0.0.1"`}},
		"a removal": {{`id="ip"`, `id="next"`, `rsc="ip"`, `rsc="next"`, `"10.0.0.1"`, `"10.0.0.3"`, `"10.0.0.2"`, `"10.0.0.1"`}},
	} {
		t.Run(name, func(t *testing.T) {
			w := twoAddresses(t)
			w.beforeEdit = func() { w.publish(exclusion.Terms{}) }
			w.nodes["n1"].slow["ip_stop_0"] = 10 * time.Second
			begun := w.now
			for _, edit := range edits {
				w.configure(edit...)
			}
			w.await("other has the address", func() bool { return inherits(w) })
			if took := w.now.Sub(begun); took < 10*time.Second {
				t.Errorf("it was started after %v, during the stop of its former owner", took)
			}
		})
	}
}

func TestReassignedParametersWaitForAnUnmanagedOwner(t *testing.T) {
	w := twoAddresses(t)
	w.beforeEdit = func() { w.publish(exclusion.Terms{}) }
	w.configure(`"10.0.0.1"/></instance_attributes>`, `"10.0.0.3"/></instance_attributes><meta_attributes id="m"><nvpair id="m1" name="is-managed" value="false"/></meta_attributes>`)
	w.configure(`rsc="other" node="n3"`, `rsc="other" node="n2"`)
	w.awaitOwners("other", "n2") // a move with the same parameters does not wait
	w.configure(`"10.0.0.2"`, `"10.0.0.1"`)
	w.await("the start is held", func() bool { return len(w.nodes["n2"].m.dc.gate.blocked) > 0 })
	w.awaitStatus("n2")
	if w.want("other", "n2"); w.nodes["n2"].ops["other_start_0"].Params["ip"] != "10.0.0.2" {
		t.Error("other has not kept its former address")
	}
	w.wantBrake("n1", "other waits: ip was changed, has not stopped on n1")
	w.configure(`name="is-managed" value="false"`, `name="is-managed" value="true"`)
	w.await("other has the address", func() bool { return w.nodes["n2"].ops["other_start_0"].Params["ip"] == "10.0.0.1" })
}

func TestReassignedParametersWaitForALostNode(t *testing.T) {
	const edit, handOver = `"10.0.0.3"`, `"10.0.0.1"`
	for _, restart := range []string{"never", "before the edit", "between the edits"} {
		t.Run("restart "+restart, func(t *testing.T) {
			w := twoAddresses(t)
			terms := exclusion.Terms{Holds: map[string]time.Duration{"ip": exclusion.Unbounded}, ByStop: map[string]bool{"ip": true}}
			w.publish(terms)
			w.crash("n1", "n2", "n3")
			w.expired["n1"] = true
			forget := func(when string) { // what a new daemon does not know
				for _, name := range []string{"n2", "n3"} {
					if m := w.nodes[name].m; when == restart && m.dc != nil {
						n := m.dc.nodes["n1"]
						n.last, n.unreleased = nil, nil
						m.addHeld(n)
					}
				}
			}
			forget("before the edit")
			w.configure(`"10.0.0.1"`, edit)
			w.publish(terms)
			forget("between the edits")
			w.configure(`"10.0.0.2"`, handOver)
			w.publish(terms)
			w.pass(time.Minute)
			w.want("other", "n3")
			if ip := w.nodes["n3"].ops["other_start_0"].Params["ip"]; ip != "10.0.0.2" {
				t.Errorf("other was started with %s, which n1 may still have", ip)
			}
		})
	}
}

func TestOrderingWaitsForTheStopOnALostNode(t *testing.T) {
	w := twoAddresses(t)
	terms := exclusion.Terms{Holds: map[string]time.Duration{"ip": exclusion.Unbounded}, ByStop: map[string]bool{"ip": true}}
	w.publish(terms)
	w.crash("n1", "n2", "n3")
	w.expired["n1"] = true
	w.configure(`</resources>`, `<primitive id="next" class="ocf" provider="test" type="db"/><primitive id="free" class="ocf" provider="test" type="db"/></resources>`,
		`</constraints>`, `<rsc_order id="turns" first="ip" first-action="stop" then="next" then-action="start" symmetrical="false"/></constraints>`)
	w.succeeds = map[string][]string{"next": {"ip"}}
	w.publish(terms)
	w.await("the other new resource starts", func() bool { return w.owners("free") != "" })
	w.pass(time.Minute)
	w.want("next", "")
}

// An address that has run beside the former one of a lost node cannot be that address.
func TestUnchangedResourceMovesBesideAChangedOne(t *testing.T) {
	w := twoAddresses(t)
	terms := exclusion.Terms{Holds: map[string]time.Duration{"ip": exclusion.Unbounded}, ByStop: map[string]bool{"ip": true}}
	w.beforeEdit = func() { w.publish(terms) }
	w.publish(terms)
	w.crash("n1", "n2", "n3")
	w.expired["n1"] = true
	w.configure(`"10.0.0.1"`, `"10.0.0.3"`)
	w.pass(5 * time.Second)
	w.configure(`rsc="other" node="n3"`, `rsc="other" node="n2"`)
	w.awaitOwners("other", "n2")
}

// The history on n3 has the very parameters that come back, but from before they were lent.
func TestParametersThatComeBackWaitForTheirStop(t *testing.T) {
	w := twoAddresses(t)
	w.beforeEdit = func() { w.publish(exclusion.Terms{}) }
	w.configure(`rsc="other" node="n3"`, `rsc="other" node="n2"`)
	w.awaitOwners("other", "n2")
	swap := []string{`"10.0.0.1"`, `"spare"`, `"10.0.0.2"`, `"10.0.0.1"`, `"spare"`, `"10.0.0.2"`}
	w.configure(swap...)
	w.pass(5 * time.Second)
	w.nodes["n1"].slow["ip_stop_0"] = 10 * time.Second
	w.configure(swap...)
	w.pass(5 * time.Second)
	w.want("other", "")
	w.awaitOwners("other", "n2")
}
