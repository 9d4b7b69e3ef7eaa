package controller

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/fencing"
)

// fencedByHand returns a cluster with the given DC, whose device has just reported success for n1, the owner.
func fencedByHand(t *testing.T, members ...string) *world {
	w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
	for _, n := range w.nodes {
		n.m.cfg.Deadtime = 5 * time.Second
	}
	w.view(members...)
	w.pass(2 * time.Second)
	w.power = func(string, *fencing.Order) error { return nil }
	order := fencing.Order{Target: "n1", Action: "reboot", Device: "fence", Final: true}
	if err := w.nodes[members[0]].m.Fence(w.now, "n1", "reboot", "stonith_admin.7", "n3", [][]fencing.Order{{order}}); err != nil {
		t.Fatal(err)
	}
	w.pass(time.Second)
	if len(w.strikes) != 1 {
		t.Fatalf("calls of the device: %q", w.strikes)
	}
	return w
}

func TestMemberThatSurvivedItsFencingIsFencedAgainWhenLost(t *testing.T) {
	for _, members := range [][]string{{"n1", "n2", "n3"}, {"n2", "n1", "n3"}, {"n3", "n1", "n2"}} {
		t.Run("DC "+members[0], func(t *testing.T) {
			w := fencedByHand(t, members...)
			w.pass(2 * w.nodes["n2"].m.cfg.Deadtime)
			w.power = w.powerOff
			w.view(slices.DeleteFunc(members, func(n string) bool { return n == "n1" })...)
			w.expired["n1"] = true
			w.pass(2 * time.Second)
			if owner := w.owners("ip"); len(w.strikes) != 2 || owner != "n2" && owner != "n3" {
				t.Errorf("ip is on %q after the calls %q\n%s", owner, w.strikes, strings.Join(w.log, "\n"))
			}
		})
	}
}

func TestHeartbeatsReadAfterAPauseDoNotRepeatAFencing(t *testing.T) {
	w := fencedByHand(t, "n2", "n1", "n3")
	w.now = w.now.Add(2 * w.nodes["n2"].m.cfg.Deadtime)
	w.pass(100 * time.Millisecond)
	w.nodes["n1"].up, w.nodes["n1"].running = false, map[string]bool{}
	w.view("n2", "n3")
	w.expired["n1"] = true
	w.pass(2 * time.Second)
	if owner := w.owners("ip"); len(w.strikes) != 1 || owner != "n2" && owner != "n3" {
		t.Errorf("ip is on %q after the calls %q", owner, w.strikes)
	}
}
