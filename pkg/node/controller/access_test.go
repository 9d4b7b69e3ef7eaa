package controller

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/fencing"
)

// diskWorld is fenced by fence_scsi; the map says whose keys are on the disk.
func diskWorld(t *testing.T) (*world, map[string]bool) {
	w, keys := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3"), map[string]bool{}
	w.power = func(at string, o *fencing.Order) error {
		if keys[o.Target] = o.Action == "on"; keys[o.Target] && at != o.Target {
			t.Errorf("%s registers the key of %s", at, o.Target)
		}
		return nil
	}
	w.configure(`type="fence_x">`, `type="fence_scsi"><meta_attributes id="fence-m"><nvpair id="fence-u" name="provides" value="unfencing"/></meta_attributes>`)
	w.pass(time.Minute)
	w.want("ip", "n1")
	return w, keys
}

// switchDisk does what stonith_admin does.
func (w *world) switchDisk(node, action string) {
	o := fencing.Order{Target: node, Action: action, Device: "fence", Agent: "fence_scsi", Unfences: true, Final: action != "on"}
	if err := w.nodes["n2"].m.Fence(w.now, node, action, "stonith_admin.7", "n2", [][]fencing.Order{{o}}); err != nil {
		w.t.Fatal(err)
	}
}

func TestNodeThatOutlivesItsFencingIsUnfenced(t *testing.T) {
	for _, dc := range []string{"n1", "n2", "n3"} {
		w, keys := diskWorld(t)
		w.view("n1")
		w.view("n2", "n3")
		w.expired["n1"], w.nodes["n1"].running = true, map[string]bool{}
		w.pass(5 * time.Second)
		if keys["n1"] {
			t.Fatalf("n1 is not fenced: %q", w.strikes)
		}
		w.expired["n1"] = false
		all := append([]string{dc}, slices.DeleteFunc([]string{"n1", "n2", "n3"}, func(n string) bool { return n == dc })...)
		w.view(all...)
		w.pass(time.Minute)
		if w.want("ip", "n1"); !keys["n1"] {
			t.Fatalf("DC %s: n1 runs a resource without access: %q", dc, w.strikes)
		}
		done := len(w.strikes)
		w.view("n3", "n2", "n1")
		w.pass(time.Minute)
		history := w.nodes["n3"].m.Fencing()
		if len(w.strikes) != done || slices.ContainsFunc(history, func(e fencing.Event) bool { return e.Status != fencing.Success }) {
			t.Errorf("DC %s: done was %q, the history is %+v", dc, w.strikes, history)
		}
	}
}

func TestNobodyRegistersAnothersKey(t *testing.T) {
	w, keys := diskWorld(t)
	works := w.power
	w.power = func(at string, o *fencing.Order) error {
		if at == "n1" {
			return errors.New("no such disk")
		}
		return works(at, o)
	}
	w.crash("n1", "n2", "n3")
	w.expired["n1"] = true
	w.pass(5 * time.Second)
	w.boot("n1")
	w.view("n2", "n1", "n3")
	w.pass(time.Minute)
	if keys["n1"] || strings.Contains(w.owners("ip"), "n1") {
		t.Errorf("ip runs on %q; done was %q", w.owners("ip"), w.strikes)
	}
}

// A member that was fenced and unfenced by hand has access again, so its loss needs a new fencing.
func TestUnfencedMemberIsFencedAgain(t *testing.T) {
	w, keys := diskWorld(t)
	for _, action := range []string{"off", "on"} {
		w.switchDisk("n1", action)
		if w.pass(3 * time.Second); keys["n1"] != (action == "on") {
			t.Fatalf("after %s: %q", action, w.strikes)
		}
	}
	w.crash("n1", "n2", "n3")
	w.expired["n1"] = true
	if w.pass(5 * time.Second); keys["n1"] {
		t.Errorf("ip runs on %q; done was %q", w.owners("ip"), w.strikes)
	}
}

func TestMemberFencedByHandIsUnfenced(t *testing.T) {
	w, keys := diskWorld(t)
	w.switchDisk("n1", "off")
	if w.pass(3 * time.Second); keys["n1"] {
		t.Fatalf("done was %q", w.strikes)
	}
	if w.pass(2 * time.Minute); !keys["n1"] {
		t.Errorf("done was %q", w.strikes)
	}
}

// After a failed stop the node may still write, so it gets no access while it is a member.
func TestFailedStopKeepsTheNodeCutOff(t *testing.T) {
	w, keys := diskWorld(t)
	w.nodes["n1"].fail["ip_stop_0"] = 1
	w.configure(`<rsc_location id="l1" rsc="ip" node="n1" score="200"`, `<rsc_location id="l1" rsc="ip" node="n3" score="INFINITY"`)
	for range 5 {
		if w.pass(time.Minute); keys["n1"] {
			t.Fatalf("done was %q", w.strikes)
		}
	}
	w.crash("n1", "n2", "n3")
	w.expired["n1"] = true
	w.pass(10 * time.Second)
	w.want("ip", "n3")
}
