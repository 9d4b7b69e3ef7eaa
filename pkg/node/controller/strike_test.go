package controller

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/fencing"
)

// powerOff is a device that works: its target dies at once, and what it ran with it.
func (w *world) powerOff(_ string, o *fencing.Order) error {
	n := w.nodes[o.Target]
	n.up, n.running = false, map[string]bool{}
	return nil
}

// A lost node is shot by a device before what it ran starts elsewhere, by the node on
// which the device is active; its return is no reason to do it again.
func TestLostNodeIsShot(t *testing.T) {
	w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
	w.power = w.powerOff
	w.view("n2", "n3") // n1 is cut off, and runs ip
	w.expired["n1"] = true
	w.pass(400 * time.Millisecond)
	if w.want("ip", "n1"); !strings.Contains(w.waiting("n3", "n1"), "fence is asked for reboot of n1, by ") {
		t.Fatalf("n3 does not know what is waited for: %q", w.waiting("n3", "n1"))
	}
	w.pass(time.Second)
	if got := w.owners("ip"); got != "n2" && got != "n3" {
		t.Fatalf("ip runs on %q\n%s", got, strings.Join(w.log, "\n"))
	}
	e := w.nodes["n3"].m.Fencing()
	if len(w.strikes) != 1 || len(e) != 1 || e[0].Status != fencing.Success || e[0].Action != "reboot" || !strings.HasSuffix(w.strikes[0], " at "+e[0].Delegate) {
		t.Fatalf("done was %q, the history is %+v", w.strikes, e)
	}
	w.boot("n1")
	w.view("n3", "n1", "n2") // another DC, too
	w.pass(5 * time.Second)
	if w.want("ip", "n1"); len(w.strikes) != 1 {
		t.Errorf("done was %q", w.strikes)
	}
}

// Where the devices fail, the lease of a lost node tells; where it cannot, they are
// asked again, so many times.
func TestDevicesFail(t *testing.T) {
	broken := errors.New("no route to its power switch")
	for _, names := range [][]string{{"n1", "n2", "n3"}, {"n1", "n2"}} {
		w := deviceWorld(t, "n1 n2 n3", names...)
		w.configure(`name="stonith-enabled" value="true"/>`, `name="stonith-enabled" value="true"/><nvpair id="x" name="stonith-max-attempts" value="3"/>`)
		w.pass(time.Second)
		w.power = func(string, *fencing.Order) error { return broken }
		w.crash("n1", names[1:]...)
		w.expired["n1"] = true
		w.pass(3 * time.Minute)
		if len(names) == 3 {
			if w.owners("ip") == "" || len(w.strikes) != 2 {
				t.Errorf("ip runs on %q; done was %q", w.owners("ip"), w.strikes)
			}
			if e := w.nodes["n2"].m.Fencing(); len(e) != 2 || e[0].Delegate != fencing.Lease || e[1].Status != fencing.Failed || !strings.Contains(e[1].Reason, broken.Error()) {
				t.Errorf("history %+v", e)
			}
			continue
		}
		w.want("ip", "")
		if why := w.waiting("n2", "n1"); len(w.strikes) != 3 || !strings.Contains(why, broken.Error()) || !strings.Contains(why, "after 3 attempts (stonith-max-attempts)") {
			t.Errorf("done was %q, waits for %q", w.strikes, why)
		}
		if err := w.confirm("n2", "n1"); err != nil {
			t.Fatal(err)
		}
		w.pass(time.Second)
		w.want("ip", "n2")
	}
}

// A member on which a stop failed is shot, also if it is the DC: what it ran starts
// elsewhere when it is gone, and no DC shoots it twice.
func TestMemberIsShot(t *testing.T) {
	for _, target := range []string{"n1", "n2"} {
		w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
		w.configure(`node="n1" score="200"`, `node="`+target+`" score="300"`)
		w.pass(2 * time.Second)
		w.want("ip", target)
		w.power = w.powerOff
		w.nodes[target].fail["ip_stop_0"] = 1
		w.configure(`<rsc_location id="l1" rsc="ip" node="`+target+`" score="300"`, `<rsc_location id="l1" rsc="ip" node="n3" score="INFINITY"`)
		w.pass(2 * time.Second) // the deadtime
		if w.want("ip", ""); len(w.strikes) != 1 || strings.HasSuffix(w.strikes[0], " at "+target) {
			t.Fatalf("%s: done was %q\n%s", target, w.strikes, strings.Join(w.log, "\n"))
		}
		rest := slices.DeleteFunc([]string{"n3", "n1", "n2"}, func(n string) bool { return n == target })
		w.view(rest...)
		w.expired[target] = true
		w.pass(2 * time.Second)
		if w.want("ip", "n3"); len(w.strikes) != 1 {
			t.Errorf("%s: done was %q\n%s", target, w.strikes, strings.Join(w.log, "\n"))
		}
		if e := w.nodes["n3"].m.Fencing(); len(e) != 1 || e[0].Target != target || e[0].Status != fencing.Success || e[0].After != "ip" {
			t.Errorf("%s: history %+v", target, e)
		}
	}
}

// A device that reports success while its target lives on is found out, and nothing
// starts twice.
func TestDeviceThatLies(t *testing.T) {
	w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
	w.power = func(string, *fencing.Order) error { return nil }
	w.nodes["n1"].fail["ip_stop_0"] = 1
	w.configure(`<rsc_location id="l1" rsc="ip" node="n1" score="200"`, `<rsc_location id="l1" rsc="ip" node="n3" score="INFINITY"`)
	w.pass(2 * time.Minute)
	if w.want("ip", "n1"); !w.logged("n1 lives on, though the fence devices have reported reboot of it") || len(w.strikes) < 2 {
		t.Errorf("done was %q\n%s", w.strikes, strings.Join(w.log, "\n"))
	}
}

func TestFalseSuccessByHandIsNotRepeated(t *testing.T) {
	w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
	w.power = func(string, *fencing.Order) error { return nil }
	dc := w.nodes["n2"].m
	if err := dc.Fence(w.now, "n1", "off", "stonith_admin.7", "n3", [][]fencing.Order{{{Target: "n1", Action: "off", Device: "fence", Final: true}}}); err != nil {
		t.Fatal(err)
	}
	w.pass(2 * time.Minute)
	if w.want("ip", "n1"); len(w.strikes) != 1 || !w.logged("check what they switch; they are asked again only if the cluster needs n1 fenced") {
		t.Errorf("done was %q\n%s", w.strikes, strings.Join(w.log, "\n"))
	}
	if e := dc.Fencing(); len(e) != 1 || e[0].Status != fencing.Failed {
		t.Errorf("history %+v", e)
	}
}

// Behind a cut cable each of two nodes would shoot the other at every start: who has not
// been seen is not shot.
func TestUnseenNodeIsNotShot(t *testing.T) {
	w := deviceWorld(t, "n1 n2", "n1", "n2")
	w.power = w.powerOff
	w.boot("n2")
	w.view("n2")
	w.pass(time.Minute)
	if why := w.waiting("n2", "n1"); len(w.strikes) != 0 || !strings.Contains(why, "has not been seen") || !strings.Contains(why, "stonith_admin --confirm n1") {
		t.Errorf("done was %q, waits for %q", w.strikes, why)
	}
}

// An administrator may have a node fenced; the cluster takes over what it ran.
func TestFenceOnRequest(t *testing.T) {
	w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
	w.power = w.powerOff
	m := w.nodes["n2"].m
	for _, c := range []struct {
		node string
		want error
	}{{"n9", ErrNoNode}, {"n3", ErrNoDevice}} {
		if err := m.Fence(w.now, c.node, "off", "stonith_admin.7", "n3", nil); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", c.node, err, c.want)
		}
	}
	if err := m.Fence(w.now, "n1", "off", "stonith_admin.7", "n3", [][]fencing.Order{{{Target: "n1", Action: "off", Device: "fence", Final: true}}}); err != nil {
		t.Fatal(err)
	}
	w.pass(time.Second)
	w.view("n2", "n3")
	w.expired["n1"] = true
	w.pass(2 * time.Second)
	if e := w.nodes["n3"].m.Fencing(); w.owners("ip") == "" || len(w.strikes) != 1 || len(e) != 1 || e[0].Client != "stonith_admin.7" || e[0].Origin != "n3" || e[0].Action != "off" {
		t.Errorf("ip runs on %q, done was %q, history %+v", w.owners("ip"), w.strikes, e)
	}
}
