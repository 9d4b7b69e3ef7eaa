package controller

import (
	"testing"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

func TestInstanceThatMissedAPromotionRestarts(t *testing.T) {
	for name, c := range map[string]struct {
		away, notify string
		promotion    bool
		restarts     int
	}{
		"the former primary":         {"n1", "true", true, 1},
		"that without notifications": {"n1", "false", true, 0},
		"a replica":                  {"n3", "true", true, 1},
		"one without notifications":  {"n3", "false", true, 0},
		"one that missed nothing":    {"n3", "true", false, 0},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, "n1", "n2", "n3")
			w.beforeEdit = func() { w.publish(exclusion.Terms{}) }
			w.shared = map[string]bool{"db": true}
			w.configure(`</resources>`, `<clone id="dbs"><meta_attributes id="dbs-m"><nvpair id="dbs-p" name="promotable" value="true"/><nvpair id="dbs-n" name="notify" value="`+c.notify+`"/></meta_attributes>`+
				`<primitive id="db" class="ocf" provider="heartbeat" type="Stateful"/></clone></resources>`,
				`rsc="ip" node="n1"`, `rsc="ip" node="n2"`,
				`<constraints>`, `<constraints><rsc_location id="home" rsc="dbs" role="Promoted" node="n1" score="50"/><rsc_location id="next" rsc="dbs" role="Promoted" node="n2" score="20"/>`)
			w.view("n2", "n1", "n3")
			w.awaitOwners("db promoted", "n1")
			w.awaitStatus("n2")
			w.pass(2 * time.Second)
			away, stays := w.nodes[c.away], map[string]string{"n1": "n3", "n3": "n1"}[c.away]
			w.view(c.away)
			w.view("n2", stays)
			if w.expired[c.away] = true; c.away == "n1" {
				w.demoteWithoutQuorum("n1")
			} else if c.promotion {
				w.configure(`node="n2" score="20"`, `node="n2" score="80"`)
			}
			if c.promotion {
				w.awaitOwners("db promoted", "n2")
			}
			w.pass(2 * time.Second)
			w.view("n2", "n1", "n3")
			w.pass(20 * time.Second)
			if n := w.ran(c.away, "db_stop_0"); n != c.restarts || !away.running["db"] {
				t.Errorf("stopped %d times, want %d; running: %t", n, c.restarts, away.running["db"])
			}
			if c.away == "n1" && c.restarts > 0 && !w.nodes["n2"].at["db_demote_0"].After(away.at["db_start_0"]) {
				t.Error("the primary was not demoted after the start of the preferred instance")
			}
		})
	}
}

func (w *world) demoteWithoutQuorum(node string) {
	n := w.nodes[node]
	delete(n.running, "db promoted")
	n.calls++
	op := n.ops["db_promote_0"]
	op.Name, op.TransitionKey = "demote", ""
	n.m.Result(w.now, &lrmcore.Result{Op: op, CallID: n.calls, Status: lrmcore.Done, LastRCChange: w.now})
}

func TestFreshestReplicaWinsATie(t *testing.T) {
	for name, c := range map[string]struct {
		events func(w *world)
		want   string
	}{
		"a replica returns as the primary is lost": {func(w *world) {
			w.view("n2")
			w.view("n3", "n1")
			w.pass(2 * time.Second)
			w.crash("n1", "n3", "n2")
			w.expired["n1"] = true
		}, "n3"},
		"the former primary returns as its successor is lost": {func(w *world) {
			w.view("n1")
			w.demoteWithoutQuorum("n1")
			w.view("n3", "n2")
			w.expired["n1"] = true
			w.awaitOwners("db promoted", "n2")
			w.pass(2 * time.Second)
			w.crash("n2", "n3", "n1")
			w.expired["n2"] = true
		}, "n3"},
		"all return": {func(w *world) {
			w.configure(`<constraints>`, `<constraints><rsc_location id="move" rsc="dbs" role="Promoted" node="n3" score="50"/>`)
			w.awaitOwners("db promoted", "n3")
			w.configure(`node="n3" score="50"`, `node="n3" score="0"`)
			w.pass(2 * time.Second)
			for _, node := range w.names() {
				w.view(node)
			}
			w.demoteWithoutQuorum("n3")
			w.view("n1", "n2", "n3")
		}, "n3"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, "n1", "n2", "n3")
			w.beforeEdit = func() { w.publish(exclusion.Terms{}) }
			w.shared = map[string]bool{"db": true, "ip": true}
			w.configure(`</resources>`, `<clone id="dbs"><meta_attributes id="dbs-m"><nvpair id="dbs-p" name="promotable" value="true"/><nvpair id="dbs-n" name="notify" value="true"/></meta_attributes>`+
				`<primitive id="db" class="ocf" provider="heartbeat" type="Stateful"><operations><op id="db-m" name="monitor" interval="5s"/></operations></primitive></clone></resources>`)
			w.view("n3", "n1", "n2")
			for _, node := range w.names() {
				w.nodes[node].m.Attribute(w.now, "master-db", ptr("2"))
				w.pass(2 * time.Second)
			}
			w.awaitOwners("db promoted", "n1")
			c.events(w)
			w.pass(20 * time.Second)
			w.want("db promoted", c.want)
		})
	}
}
