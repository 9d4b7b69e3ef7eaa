package controller

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/fencing"
)

// slowReboot requests a reboot of n1 that the device answers after 10 s. n1's daemon starts anew meanwhile.
func slowReboot(t *testing.T, machines map[string]uint32) (*world, Mark) {
	w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
	w.machines = machines
	w.view("n2", "n1", "n3")
	w.pass(2 * time.Second)
	calls := 0
	w.deviceLag, w.power = 10*time.Second, func(at string, _ *fencing.Order) error {
		if calls++; calls > 1 || at != "n2" {
			return errors.New("no answer")
		}
		return nil
	}
	dc := w.nodes["n2"].m
	mark := dc.Mark("n1")
	order := fencing.Order{Target: "n1", Action: "reboot", Device: "fence", Final: true, Timeout: time.Minute}
	if err := dc.Fence(w.now, "n1", "reboot", "stonith_admin.7", "n2", [][]fencing.Order{{order}}); err != nil {
		t.Fatal(err)
	}
	w.pass(time.Second)
	w.boot("n1")
	w.view("n2", "n1", "n3")
	w.pass(2 * time.Second)
	return w, mark
}

func TestLateAnswerDoesNotFenceALaterLife(t *testing.T) {
	for _, machines := range []map[string]uint32{nil, {"n1": 7}} {
		w, _ := slowReboot(t, machines)
		w.view("n2", "n3")
		w.pass(30 * time.Second)
		if w.nodes["n2"].m.fences.IsDown("n1") || len(w.strikes) < 2 {
			t.Errorf("machines %v: n1 counts as down, or is not fenced anew; done was %q\n%s", machines, w.strikes, strings.Join(w.log, "\n"))
		}
	}
}

// The caller is cut off while its target reboots, has a quorum with the third node, and is lost again.
func TestLateAnswerToACallerThatWasAway(t *testing.T) {
	for _, lag := range []time.Duration{2 * time.Second, 10 * time.Second} {
		w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
		answered := false
		w.deviceLag, w.power = lag, func(at string, _ *fencing.Order) error {
			if at != "n2" || answered {
				return errors.New("no answer")
			}
			answered = true
			return nil
		}
		order := fencing.Order{Target: "n1", Action: "reboot", Device: "fence", Final: true, Timeout: time.Minute}
		if err := w.nodes["n2"].m.Fence(w.now, "n1", "reboot", "stonith_admin.7", "n2", [][]fencing.Order{{order}}); err != nil {
			t.Fatal(err)
		}
		w.pass(time.Second)
		w.deviceLag = 0
		w.view("n2")
		w.boot("n1")
		w.view("n3", "n1")
		w.pass(3 * time.Second)
		w.view("n3", "n2")
		w.pass(30 * time.Second)
		if !answered || w.nodes["n3"].m.fences.IsDown("n1") {
			t.Errorf("lag %v: answered %t; history %+v", lag, answered, w.nodes["n3"].m.Fencing())
		}
	}
}

func TestCallEndsWhenItsTargetHasRebooted(t *testing.T) {
	if w, _ := slowReboot(t, nil); !w.nodes["n2"].spared["reboot n1 by fence"] {
		t.Errorf("given up: %v", w.nodes["n2"].spared)
	}
}

func TestRequestedRebootOutlastsARestartOfItsTarget(t *testing.T) {
	w, mark := slowReboot(t, map[string]uint32{"n1": 7})
	dc := w.nodes["n2"].m
	dc.Met(w.now, mark, "n1", "reboot", "stonith_admin.7", "n2")
	if dc.Answered(mark, "n1", "reboot") {
		t.Errorf("answered before the device has: %+v", dc.Fencing())
	}
	w.pass(10 * time.Second)
	if !slices.ContainsFunc(dc.Fencing(), func(e fencing.Event) bool { return e.Does("reboot") && e.Delegate != "" }) || len(w.strikes) != 1 {
		t.Errorf("done was %q, history %+v", w.strikes, dc.Fencing())
	}
}

func TestRestartOfTheDaemonDoesNotPassForAReboot(t *testing.T) {
	w, mark := slowReboot(t, map[string]uint32{"n1": 7})
	w.view("n3", "n1", "n2")
	dc := w.nodes["n3"].m
	if !dc.Met(w.now, mark, "n1", "reboot", "stonith_admin.7", "n2") || slices.ContainsFunc(dc.Fencing(), func(e fencing.Event) bool { return e.Does("reboot") }) {
		t.Errorf("history %+v", dc.Fencing())
	}
}
