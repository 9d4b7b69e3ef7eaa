package controller

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/fencing"
)

// fiveWorld has five nodes, the DC n2 and a device that works.
func fiveWorld(t *testing.T) *world {
	w := deviceWorld(t, "n1 n2 n3 n4 n5", "n1", "n2", "n3")
	w.boot("n4")
	w.boot("n5")
	w.view("n2", "n1", "n3", "n4", "n5")
	w.pass(2 * time.Second)
	w.power = w.powerOff
	return w
}

// TestRequestOutlivesTheDC: a client's request to fence is made anew to the next DC, at
// whatever moment the first one dies, and the node is shot once.
func TestRequestOutlivesTheDC(t *testing.T) {
	const client, origin = "stonith_admin.7", "n3"
	for at := time.Duration(0); at < 900*time.Millisecond; at += 100 * time.Millisecond {
		w := fiveWorld(t)
		mark := w.nodes[origin].m.Mark("n1")
		steps := func(again bool) [][]fencing.Order {
			return [][]fencing.Order{{{Target: "n1", Action: "off", Device: "fence", Final: true, Timeout: time.Minute, Limit: 1, Again: again, On: []string{"n4"}}}}
		}
		if err := w.nodes["n2"].m.Fence(w.now, "n1", "off", client, origin, steps(false)); err != nil {
			t.Fatal(err)
		}
		w.settle()
		w.pass(at)
		w.nodes["n2"].up = false
		members := []string{"n5", "n3", "n4"}
		if w.nodes["n1"].up {
			members = append(members, "n1")
		}
		w.expired["n2"] = true
		w.view(members...)
		dc := w.nodes["n5"].m
		if !dc.Met(w.now, mark, "n1", "off", client, origin) {
			if err := dc.Fence(w.now, "n1", "off", client, origin, steps(true)); err != nil {
				t.Fatal(err)
			}
		}
		w.settle()
		w.pass(2 * time.Second)
		shots := 0
		for _, s := range w.strikes {
			if s == "off n1 by fence at n4" {
				shots++
			}
		}
		if w.nodes["n1"].up || shots != 1 || !w.nodes[origin].m.Answered(mark, "n1", "off") {
			t.Errorf("the DC dies after %v: n1 up %v, done was %q, known is %+v", at, w.nodes["n1"].up, w.strikes, w.nodes[origin].m.Fencing())
		}
	}
}

// TestJoinedRequestIsMet: two want the same of a node, and the DC dies at whatever moment:
// it is shot once, and both requests are over.
func TestJoinedRequestIsMet(t *testing.T) {
	const first, second, origin = "stonith_admin.7", "stonith_admin.8", "n3"
	for at := time.Duration(0); at < 900*time.Millisecond; at += 100 * time.Millisecond {
		w := fiveWorld(t)
		mark := w.nodes[origin].m.Mark("n1")
		ask := func(dc, client string, again bool) {
			t.Helper()
			m := w.nodes[dc].m
			if again && m.Met(w.now, mark, "n1", "reboot", client, origin) {
				return
			}
			if err := m.Fence(w.now, "n1", "reboot", client, origin, [][]fencing.Order{{{Target: "n1", Action: "reboot", Device: "fence", Final: true, Timeout: time.Minute, Again: again, On: []string{"n4"}}}}); err != nil {
				t.Fatal(err)
			}
			w.settle()
		}
		ask("n2", first, false)
		ask("n2", second, false)
		w.pass(at)
		w.nodes["n2"].up = false
		w.pass(600 * time.Millisecond) // the device ends its work before there is another DC
		members := []string{"n5", "n3", "n4"}
		if w.nodes["n1"].up {
			members = append(members, "n1")
		}
		w.expired["n2"] = true
		w.view(members...)
		ask("n5", second, true) // whose name the device's work did not begin with
		ask("n5", first, true)
		w.pass(2 * time.Second)
		shots := 0
		for _, s := range w.strikes {
			if strings.HasPrefix(s, "reboot n1 ") {
				shots++
			}
		}
		if w.nodes["n1"].up || shots != 1 || !w.nodes[origin].m.Answered(mark, "n1", "reboot") {
			t.Errorf("the DC dies after %v: n1 up %v, done was %q, known is %+v", at, w.nodes["n1"].up, w.strikes, w.nodes[origin].m.Fencing())
		}
	}
}

// TestOthersEndARequest: what the cluster does, and the word of an administrator, end a
// request as well: nobody is shot for it later.
func TestOthersEndARequest(t *testing.T) {
	order := fencing.Order{Target: "n1", Action: "reboot", Device: "fence", Final: true, Timeout: time.Minute}
	for name, how := range map[string]func(*world){
		"the cluster's own reboot, joined": func(w *world) {
			w.power = w.powerOff
			w.nodes["n1"].fail["ip_stop_0"] = 1
			w.configure(`<rsc_location id="l1" rsc="ip" node="n1" score="200"`, `<rsc_location id="l1" rsc="ip" node="n3" score="INFINITY"`)
			for len(w.strikes) == 0 {
				w.pass(10 * time.Millisecond)
			}
			if err := w.nodes["n2"].m.Fence(w.now, "n1", "reboot", "stonith_admin.7", "n3", [][]fencing.Order{{order}}); err != nil {
				t.Fatal(err)
			}
			// Another joins last: the end is noted for him.
			if err := w.nodes["n2"].m.Fence(w.now, "n1", "reboot", "stonith_admin.8", "n2", [][]fencing.Order{{order}}); err != nil {
				t.Fatal(err)
			}
			w.pass(time.Second)
		},
		"a confirmation": func(w *world) {
			w.power = func(string, *fencing.Order) error { return errBroken }
			w.crash("n1", "n2", "n3")
			if err := w.nodes["n2"].m.Fence(w.now, "n1", "reboot", "stonith_admin.7", "n3", [][]fencing.Order{{order}}); err != nil {
				t.Fatal(err)
			}
			if err := w.confirm("n2", "n1"); err != nil {
				t.Fatal(err)
			}
		},
	} {
		w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
		mark := w.nodes["n3"].m.Mark("n1")
		how(w)
		before := len(w.strikes)
		w.view("n3", "n2")
		if !w.nodes["n3"].m.Answered(mark, "n1", "reboot") || !w.nodes["n3"].m.Met(w.now, mark, "n1", "reboot", "stonith_admin.7", "n3") {
			t.Errorf("%s: the request is open: %+v", name, w.nodes["n3"].m.Fencing())
		}
		if w.nodes["n3"].m.Answered(mark, "n1", "on") {
			t.Errorf("%s: n1 counts as turned on", name)
		}
		if w.pass(time.Second); len(w.strikes) != before {
			t.Errorf("%s: done was %q", name, w.strikes)
		}
	}
}

// TestOldShotMeetsNoRequest: what a device did to an earlier life of a node is no answer to
// a client with the same process id.
func TestOldShotMeetsNoRequest(t *testing.T) {
	w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
	w.power = w.powerOff
	order := fencing.Order{Target: "n1", Action: "off", Device: "fence", Final: true, Timeout: time.Minute, On: []string{"n3"}}
	for range 2 {
		if err := w.nodes["n2"].m.Fence(w.now, "n1", "off", "stonith_admin.7", "n3", [][]fencing.Order{{order}}); err != nil {
			t.Fatal(err)
		}
		w.pass(time.Second)
		if w.nodes["n1"].up {
			t.Fatalf("n1 is said to be off, and runs: done was %q, known is %+v", w.strikes, w.nodes["n2"].m.Fencing())
		}
		w.view("n2", "n3")
		w.expired["n1"] = true
		w.pass(time.Minute)
		w.boot("n1")
		delete(w.expired, "n1")
		w.view("n2", "n3", "n1")
		w.pass(2 * time.Minute)
		order.Again = true // its first DC was not ready
	}
	w.shots(2)
}

// TestRestartedNodeMeetsTheRequest: who has begun another life since has restarted, but is
// not off; it is shot for neither.
func TestRestartedNodeMeetsTheRequest(t *testing.T) {
	w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
	mark := w.nodes["n3"].m.Mark("n1")
	if w.nodes["n2"].m.Met(w.now, mark, "n1", "reboot", "stonith_admin.7", "n3") {
		t.Error("a request counts as met before anything was done")
	}
	w.view("n2", "n3")
	w.boot("n1")
	w.view("n3", "n2", "n1")
	w.pass(time.Second)
	for action, status := range map[string]string{"reboot": fencing.Success, "off": fencing.Failed} {
		mark.Event = fencing.Next(w.nodes["n3"].m.Fencing())
		if !w.nodes["n3"].m.Met(w.now, mark, "n1", action, "stonith_admin.7", "n3") {
			t.Errorf("n1 has restarted, and would be shot (%s)", action)
		}
		if e := w.nodes["n3"].m.Fencing()[0]; e.Action != action || e.Status != status {
			t.Errorf("%s of a node that has restarted: %+v", action, e)
		}
	}
}

// A planned stop on any member must know that the target's vote is about to be lost.
func TestRequestedFencingIsPendingUntilItEnds(t *testing.T) {
	for _, failure := range []error{nil, errors.New("no answer")} {
		w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
		w.power = func(string, *fencing.Order) error { return failure }
		order := fencing.Order{Target: "n1", Action: "off", Device: "fence", Final: true, Timeout: time.Minute, Least: 5 * time.Second, Most: 5 * time.Second}
		if err := w.nodes["n2"].m.Fence(w.now, "n1", "off", "stonith_admin.7", "n2", [][]fencing.Order{{order}}); err != nil {
			t.Fatal(err)
		}
		for _, pending := range []bool{true, false} {
			w.pass(4 * time.Second)
			if e := w.nodes["n3"].m.Fencing(); len(e) != 1 || (e[0].Status == fencing.Pending) != pending || e[0].Client != "stonith_admin.7" {
				t.Errorf("device error %v: want pending %t, history %+v", failure, pending, e)
			}
		}
	}
}

func TestFencedMemberIsAwaitedUntilItIsDown(t *testing.T) {
	w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
	w.power = w.powerOff
	dc := w.nodes["n2"].m
	if err := dc.Fence(w.now, "n1", "off", "stonith_admin.7", "n3", [][]fencing.Order{{{Target: "n1", Action: "off", Device: "fence", Final: true}}}); err != nil {
		t.Fatal(err)
	}
	w.pass(time.Second)
	before := dc.AwaitsSilence(w.now)
	if w.view("n2", "n3"); !before || dc.AwaitsSilence(w.now) {
		t.Errorf("awaited as a member: %t; after that: %t", before, dc.AwaitsSilence(w.now))
	}
}

func TestCallOfADeviceIsKnownUntilItsAnswer(t *testing.T) {
	m, now := New(Config{Self: "n1", UUID: "u1"}), time.Unix(1, 0)
	order := &fencing.Order{Target: "n2", Action: "reboot", Device: "fence", Final: true}
	m.take("key", order, false)
	during := m.CallsDevice()
	if m.Struck(now, order, nil); !during || m.CallsDevice() {
		t.Errorf("known during the call: %t; after it: %t", during, m.CallsDevice())
	}
}
