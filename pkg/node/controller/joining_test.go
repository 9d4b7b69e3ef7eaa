package controller

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/node/exclusion"
)

// silenceN1 keeps n1's answers to the join offer from the DC.
func (w *world) silenceN1() {
	w.hold = func(from string, s Send) bool { return from == "n1" && s.msg.Kind == msgJoinRequest }
}

// A member answers the join offer late while it stops resources by force.
func TestStatusWhileAMemberHasNotJoined(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*world)
		want   map[string]string // by the node that is asked
	}{
		"it was a member": {func(*world) {}, map[string]string{"n2": "running on n1", "n3": "running on n1"}},
		"it was lost": {func(w *world) { w.view("n2", "n3"); w.awaitStatus("n2") },
			map[string]string{"n2": unknownOnN1.status, "n3": unknownOnN1.status}},
		"the DC has restarted":  {func(w *world) { w.boot("n2") }, map[string]string{"n2": unknownOnN1.status, "n3": "running on n1"}},
		"another has restarted": {func(w *world) { w.boot("n3") }, map[string]string{"n2": "running on n1", "n3": unknownOnN1.status}},
	} {
		t.Run(name, func(t *testing.T) {
			for _, w := range []*world{newWorld(t, "n1", "n2", "n3"), fencingWorld(t, "n1", "n2", "n3")} {
				terms := exclusion.Terms{Holds: map[string]time.Duration{"ip": time.Hour}}
				w.publish(terms)
				w.view("n2", "n1", "n3")
				w.awaitOwners("ip", "n1")
				w.awaitStatus("n2")
				c.change(w)
				w.publish(terms)
				w.silenceN1()
				w.view("n2", "n1", "n3")
				w.pass(2 * time.Second)
				for node, want := range c.want {
					if got := w.shown(node, "ip"); !strings.HasPrefix(got.status, want) || !strings.Contains(got.locate, "n1") {
						t.Errorf("%s says %q and %q, want %q", node, got.status, got.locate, want)
					}
				}
				w.hold = nil
				w.wantShown("ip", shown{status: "running on n1"})
			}
		})
	}
}

func TestRestartedMemberKnowsNothingOfALostNode(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.view("n2", "n1", "n3")
	w.awaitOwners("ip", "n1")
	w.boot("n3")
	w.publish(exclusion.Terms{})
	w.hold = func(from string, s Send) bool { return from == "n3" && s.msg.Kind == msgJoinRequest }
	w.crash("n1", "n2", "n3")
	if got := w.shown("n3", "ip").status; got != "unknown; may still run on n1, n2" {
		t.Error(got)
	}
}

// The terms of a node tell what it may run, also of a resource that has been disabled since.
func TestDisabledResourceOfAMemberThatHasNotJoined(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.configure(`</resources>`, `<primitive id="db" class="ocf" provider="test" type="db"><meta_attributes id="db-m">
<nvpair id="db-r" name="target-role" value="Stopped"/></meta_attributes></primitive></resources>`)
	w.boot("n2")
	w.publish(exclusion.Terms{Holds: map[string]time.Duration{"db": time.Hour}})
	w.silenceN1()
	w.view("n2", "n1", "n3")
	if got := w.shown("n2", "db").status; got != "disabled; may still run on n1" {
		t.Error(got)
	}
}
