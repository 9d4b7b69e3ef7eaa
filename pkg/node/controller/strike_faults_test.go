package controller

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/fencing"
)

// with sets parameters of the fence device.
func (w *world) with(name, value string) {
	w.t.Helper()
	w.configure(`<nvpair id="fence-h"`, `<nvpair id="fence-`+name+`" name="`+name+`" value="`+value+`"/><nvpair id="fence-h"`)
	w.pass(time.Second)
}

// shots fails the test unless devices were asked so often.
func (w *world) shots(want int) {
	w.t.Helper()
	if len(w.strikes) != want {
		w.t.Errorf("done was %q, want %d\n%s", w.strikes, want, strings.Join(w.log, "\n"))
	}
}

var errBroken = errors.New("no route to its power switch")

// A device that works again is asked again, whatever became of the transition that wanted
// it, and also when it had failed too often.
func TestDeviceRecovers(t *testing.T) {
	for _, limit := range []string{"10", "1"} {
		w := deviceWorld(t, "n1 n2 n3", "n1", "n2")
		w.configure(`name="stonith-enabled" value="true"/>`, `name="stonith-enabled" value="true"/><nvpair id="x" name="stonith-max-attempts" value="`+limit+`"/>`)
		w.pass(time.Second)
		w.power = func(string, *fencing.Order) error { return errBroken }
		w.crash("n1", "n2")
		w.expired["n1"] = true
		w.pass(pairDelay + 5*time.Second)
		w.shots(1)
		w.power = w.powerOff
		w.onSchedule = func() {}
		for i := range 100 { // each change gives up the transition
			w.nodes["n2"].m.Attribute(w.now, "site-name", ptr(itoa64(int64(i))))
			w.pass(10 * time.Millisecond)
		}
		w.onSchedule = nil
		w.pass(16 * time.Minute) // cluster-recheck-interval
		w.want("ip", "n2")
		w.shots(2)
	}
}

// The other half may be healthy, and would be the only node left.
func TestLeavingHalfOfAPairFencesNobody(t *testing.T) {
	w := deviceWorld(t, "n1 n2 n3", "n1", "n2")
	w.nodes["n1"].hang["ip_stop_0"] = true
	w.nodes["n1"].m.Shutdown(w.now)
	w.pass(time.Second)
	w.crash("n2", "n1")
	w.pass(10 * time.Second)
	if w.shots(0); w.nodes["n1"].m.State() != Stopping {
		t.Errorf("it does not leave, but is in %v", w.nodes["n1"].m.State())
	}
}

// Failures of an earlier day do not count.
func TestFailuresAreForgotten(t *testing.T) {
	w := deviceWorld(t, "n1 n2 n3", "n1", "n2")
	w.configure(`name="stonith-enabled" value="true"/>`, `name="stonith-enabled" value="true"/><nvpair id="x" name="stonith-max-attempts" value="1"/>`)
	w.pass(time.Second)
	w.power = func(string, *fencing.Order) error { return errBroken }
	w.view("n2") // a cut
	w.pass(pairDelay + 5*time.Second)
	w.shots(1)
	w.view("n2", "n1") // that heals
	w.pass(5 * time.Second)
	w.power = w.powerOff
	w.crash("n1", "n2")
	w.expired["n1"] = true
	w.pass(pairDelay + 5*time.Second)
	w.want("ip", "n2")
}

// What somebody has asked for fails while the cluster waits for the same: it asks itself.
func TestRequestFailsWhileTheClusterWaits(t *testing.T) {
	w := deviceWorld(t, "n1 n2 n3", "n1", "n2")
	w.power = func(string, *fencing.Order) error {
		w.power = w.powerOff
		return errBroken
	}
	order := fencing.Order{Target: "n1", Action: "reboot", Device: "fence", Final: true}
	if err := w.nodes["n2"].m.Fence(w.now, "n1", "reboot", "stonith_admin.7", "n2", [][]fencing.Order{{order}}); err != nil {
		t.Fatal(err)
	}
	w.settle()
	w.crash("n1", "n2")
	w.expired["n1"] = true
	w.pass(pairDelay + 10*time.Second)
	w.want("ip", "n2")
}

// A node that has outlived its fencing, or has started anew since, is alive: when it is
// lost later, it is shot before anything of it starts elsewhere.
func TestOldShotProvesNothing(t *testing.T) {
	order := fencing.Order{Target: "n1", Action: "reboot", Device: "fence", Final: true}
	for name, power := range map[string]func(*world) func(string, *fencing.Order) error{
		"a device that lies": func(*world) func(string, *fencing.Order) error {
			return func(string, *fencing.Order) error { return nil }
		},
		"a quick reboot": func(w *world) func(string, *fencing.Order) error {
			return func(string, *fencing.Order) error {
				w.crash("n1", "n2")
				w.boot("n1")
				w.view("n2", "n1")
				return nil
			}
		},
	} {
		w := deviceWorld(t, "n1 n2 n3", "n1", "n2")
		w.power = power(w)
		if err := w.nodes["n2"].m.Fence(w.now, "n1", "reboot", "stonith_admin.7", "n2", [][]fencing.Order{{order}}); err != nil {
			t.Fatal(err)
		}
		w.pass(10 * time.Second)
		if name == "a device that lies" {
			w.pass(5 * time.Minute)
		}
		w.want("ip", "n1")
		before := len(w.strikes)
		w.power = w.powerOff
		w.view("n2") // a cut
		w.expired["n1"] = true
		w.pass(pairDelay + 10*time.Second)
		if w.want("ip", "n2"); len(w.strikes) != before+1 {
			t.Errorf("%s: done was %q", name, w.strikes)
		}
	}
}

// A node that is back before the delay is over is not shot.
func TestDelaySparesWhoReturns(t *testing.T) {
	w := deviceWorld(t, "n1 n2 n3", "n1", "n2")
	w.with("pcmk_delay_base", "n1:10s")
	w.power = w.powerOff
	w.view("n2")
	w.pass(5 * time.Second)
	w.view("n2", "n1")
	w.pass(30 * time.Second)
	w.want("ip", "n1")
	w.shots(0)
	w.view("n2") // the next time it is
	w.expired["n1"] = true
	w.pass(9 * time.Second)
	w.shots(0)
	w.pass(3 * time.Second)
	w.want("ip", "n2")
	w.shots(1)
}

// Nor is one that is back before the device has done its work, in the same life or another.
func TestWhoReturnsIsSpared(t *testing.T) {
	for _, anew := range []bool{false, true} {
		w := deviceWorld(t, "n1 n2 n3", "n1", "n2")
		w.power = w.powerOff
		w.view("n2")
		w.pass(pairDelay + 200*time.Millisecond)
		w.shots(1)
		if anew {
			w.boot("n1")
		}
		w.view("n2", "n1")
		w.pass(time.Minute)
		if w.shots(1); !w.nodes["n1"].up {
			t.Errorf("n1 was shot after its return\n%s", strings.Join(w.log, "\n"))
		}
	}
}

// The member that was asked has restarted, so the repeated order would be new to it.
func TestRepeatedOrderSparesWhoReturns(t *testing.T) {
	w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
	w.configure(`</constraints>`, `<rsc_location id="lf" rsc="fence" node="n2" score="-INFINITY"/><rsc_location id="lg" rsc="fence" node="n3" score="100"/></constraints>`)
	w.awaitOwners("fence", "n3")
	w.power = w.powerOff
	w.view("n2", "n3")
	w.await("the device is asked", func() bool { return len(w.strikes) == 1 })
	w.nodes["n3"].up = false // its fence agent ends with it
	w.restartInPlace("n3")
	w.view("n2", "n1", "n3")
	w.pass(time.Minute)
	if w.shots(1); !w.nodes["n1"].up {
		t.Errorf("n1 was fenced after its return\n%s", strings.Join(w.log, "\n"))
	}
}

// Another DC does not shoot a second time, whoever the device is active on.
func TestNewDCDoesNotShootAgain(t *testing.T) {
	for at := 100 * time.Millisecond; at < 900*time.Millisecond; at += 100 * time.Millisecond {
		for _, lost := range []bool{true, false} {
			w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
			w.power = w.powerOff
			w.expired["n1"] = true
			if lost {
				w.view("n2", "n3")
			} else {
				w.nodes["n1"].fail["ip_stop_0"] = 1
				w.configure(`<rsc_location id="l1" rsc="ip" node="n1" score="200"`, `<rsc_location id="l1" rsc="ip" node="n3" score="INFINITY"`)
			}
			w.pass(at)
			if lost || !w.nodes["n1"].up {
				w.view("n3", "n2")
			} else {
				w.view("n3", "n2", "n1")
			}
			w.pass(2 * time.Second)
			w.view("n3", "n2")
			w.pass(5 * time.Second)
			if w.owners("ip") == "" || len(w.strikes) != 1 {
				t.Errorf("another DC after %v (lost: %v): ip runs on %q, done was %q", at, lost, w.owners("ip"), w.strikes)
			}
		}
	}
}

// Two nodes and one device that does one thing at a time.
func TestOneDeviceForTwoNodes(t *testing.T) {
	w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
	w.power = w.powerOff
	w.quorum = true
	w.expired["n1"], w.expired["n2"] = true, true
	w.view("n3")
	w.pass(4 * time.Second)
	w.want("ip", "n3")
	w.shots(2)
}

// A node that devices have to let in again is let in once, and runs resources then.
func TestUnfencing(t *testing.T) {
	w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
	w.power = func(string, *fencing.Order) error { return nil }
	w.configure(`<instance_attributes id="fence-p">`, `<meta_attributes id="fence-m"><nvpair id="fence-u" name="provides" value="unfencing"/></meta_attributes><instance_attributes id="fence-p">`)
	in := func(want int) {
		t.Helper()
		if got := strings.Count(strings.Join(w.strikes, ", "), "on n1 by fence at n1"); got != want {
			t.Errorf("done was %q", w.strikes)
		}
	}
	w.pass(time.Minute)
	w.want("ip", "n1")
	in(1)
	w.view("n3", "n2", "n1") // another DC
	w.pass(time.Minute)
	in(1)
	w.crash("n1", "n3", "n2")
	w.expired["n1"] = true
	w.pass(5 * time.Second)
	w.boot("n1")
	w.view("n3", "n1", "n2")
	w.pass(time.Minute)
	w.want("ip", "n1")
	in(2)
}

// While a node is let in it dies: that is no reason to take it for fenced.
func TestUnfencingOfADeadNode(t *testing.T) {
	w := deviceWorld(t, "n1 n2 n3", "n1", "n2")
	w.power = func(_ string, o *fencing.Order) error {
		if o.Action != "on" {
			return w.powerOff("", o)
		}
		return nil
	}
	on := fencing.Order{Target: "n1", Action: "on", Device: "fence"}
	if err := w.nodes["n2"].m.Fence(w.now, "n1", "on", "stonith_admin.7", "n2", [][]fencing.Order{{on}}); err != nil {
		t.Fatal(err)
	}
	w.settle()
	if err := w.nodes["n2"].m.Fence(w.now, "n1", "off", "stonith_admin.7", "n2", [][]fencing.Order{{on}}); !errors.Is(err, ErrBusy) {
		t.Errorf("two opposite things at once: %v", err)
	}
	w.view("n2") // a cut
	w.expired["n1"] = true
	w.pass(pairDelay + 10*time.Second)
	w.want("ip", "n2")
	if w.strikes[len(w.strikes)-1] != "reboot n1 by fence at n2" {
		t.Errorf("done was %q", w.strikes)
	}
}

// The node that runs more gets a head start, once, on top of the delays of the device:
// each half of a pair remembers what the other ran.
func TestPriorityDelay(t *testing.T) {
	for alive, want := range map[string][2]time.Duration{"n2": {7500 * time.Millisecond, 22 * time.Second}, "n1": {500 * time.Millisecond, 15 * time.Second}} {
		w := deviceWorld(t, "n1 n2 n3", "n1", "n2")
		w.with("pcmk_delay_base", "n1:2s")
		w.configure(`name="stonith-enabled" value="true"/>`, `name="stonith-enabled" value="true"/><nvpair id="x" name="priority-fencing-delay" value="5s"/>`,
			`<primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr">`, `<primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr"><meta_attributes id="ip-meta"><nvpair id="ip-prio" name="priority" value="10"/></meta_attributes>`)
		w.pass(time.Second)
		var at []time.Duration
		begin := w.now
		w.power = func(string, *fencing.Order) error {
			at = append(at, w.now.Sub(begin))
			return errBroken
		}
		w.view(alive)
		w.pass(30 * time.Second)
		near := func(got, want time.Duration) bool { return (got - want).Abs() < 700*time.Millisecond }
		if len(at) < 2 || !near(at[0], want[0]) || !near(at[1], want[1]) {
			t.Errorf("%s asks after %v, want %v", alive, at, want)
		}
	}
}

// The DC of a pair that has itself switched off on request is not shot again by the other.
func TestFencedDCIsNotShotAgain(t *testing.T) {
	w := deviceWorld(t, "n1 n2", "n1", "n2")
	w.power = w.powerOff
	w.boot("n1")
	w.view("n2", "n1")
	w.pass(time.Second)
	if err := w.nodes["n2"].m.Fence(w.now, "n2", "off", "stonith_admin.7", "n1", [][]fencing.Order{{{Target: "n2", Action: "off", Device: "fence", Final: true, Client: "stonith_admin.7"}}}); err != nil {
		t.Fatal(err)
	}
	w.pass(time.Second)
	w.quorum = false
	w.view("n1")
	w.quorum = true
	w.view("n1")
	w.expired["n2"] = true
	w.pass(2 * time.Second)
	if w.want("ip", "n1"); len(w.strikes) != 1 {
		t.Errorf("done was %q\n%s", w.strikes, strings.Join(w.log, "\n"))
	}
}

// Each half calls devices that fail. Whenever they recover, the two must not call at the same time.
func TestHalvesOfAPairRetryInTurn(t *testing.T) {
	calls := map[string][]time.Duration{}
	for _, self := range []string{"n1", "n2"} {
		w := deviceWorld(t, "n1 n2 n3", "n1", "n2")
		w.with("pcmk_delay_base", "n1:5s")
		begun := w.now
		w.power = func(string, *fencing.Order) error {
			calls[self] = append(calls[self], w.now.Sub(begun))
			return errBroken
		}
		w.view(self)
		w.pass(3 * time.Minute)
	}
	if len(calls["n1"]) < 4 || len(calls["n2"]) < 4 {
		t.Fatalf("too few calls: %v", calls)
	}
	for _, a := range calls["n1"] {
		for _, b := range calls["n2"] {
			if (a - b).Abs() < 4*time.Second {
				t.Errorf("n1 calls after %v, and n2 after %v", a, b)
			}
		}
	}
}
