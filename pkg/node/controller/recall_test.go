package controller

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/fencing"
)

// A node has two power supplies, and rejoins at any moment of its fencing.
func TestNodeThatRejoinsBetweenTwoDevicesIsSpared(t *testing.T) {
	for at := 100 * time.Millisecond; at < time.Second; at += 100 * time.Millisecond {
		w := twoSupplies(t)
		off := map[string]bool{}
		w.power = func(by string, o *fencing.Order) error {
			if off[o.Device] = o.Action == "off"; off["fence"] && off["second"] {
				return w.powerOff(by, o)
			}
			return nil
		}
		w.view("n2", "n3")
		w.pass(at)
		w.view("n2", "n3", "n1")
		if w.pass(time.Minute); !w.nodes["n1"].up || off["fence"] || off["second"] {
			t.Errorf("back after %v: up %t, switched off %v, by %s", at, w.nodes["n1"].up, off, strings.Join(w.strikes, ", "))
		}
	}
}

func TestNodeThatRebootsBetweenTwoDevicesGetsItsSupplyBack(t *testing.T) {
	w := twoSupplies(t)
	off := map[string]bool{}
	w.power = func(_ string, o *fencing.Order) error {
		off[o.Device] = o.Action == "off"
		return nil
	}
	w.view("n2", "n3")
	w.await("the first supply is off", func() bool { return off["fence"] })
	w.boot("n1")
	w.view("n2", "n3", "n1")
	if w.pass(time.Minute); off["fence"] || off["second"] {
		t.Errorf("switched off %v, by %s", off, strings.Join(w.strikes, ", "))
	}
}

// twoSupplies returns a cluster in which n1 is off only when the devices "fence" and "second" both are.
func twoSupplies(t *testing.T) *world {
	w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
	w.configure(`</resources>`, `<primitive id="second" class="stonith" type="fence_x"><instance_attributes id="s-p"><nvpair id="s-h" name="pcmk_host_list" value="n1"/></instance_attributes></primitive></resources>`,
		`</constraints>`, `</constraints><fencing-topology><fencing-level id="l" target="n1" index="1" devices="fence,second"/></fencing-topology>`)
	w.pass(2 * time.Second)
	return w
}

func TestFailedLevelIsUndoneWhenTheNodeRejoins(t *testing.T) {
	w := twoSupplies(t)
	off := false
	w.power = func(_ string, o *fencing.Order) error {
		if o.Device == "second" {
			return errors.New("no answer")
		}
		off = o.Action == "off"
		return nil
	}
	w.view("n2", "n3")
	if w.pass(3 * time.Second); !off {
		t.Fatalf("the first supply is on after %v", w.strikes)
	}
	w.view("n2", "n3", "n1")
	if w.pass(time.Minute); off {
		t.Errorf("the first supply is off after %v", w.strikes)
	}
}

// A slow call switches a supply on again, and meanwhile the DC changes and the node is lost once more.
func TestFencingWaitsForACallThatSwitchesOn(t *testing.T) {
	w := twoSupplies(t)
	var calls []string
	w.power = func(by string, o *fencing.Order) error {
		if calls = append(calls, o.Action+" "+o.Device); by == "n1" {
			t.Errorf("n1 has switched itself %s", o.Action)
		}
		return nil
	}
	w.view("n2", "n3")
	w.await("the first supply is being switched off", func() bool { return len(w.strikes) == 1 })
	w.deviceLag = time.Second
	w.await("the second supply is being switched off", func() bool { return len(w.strikes) == 2 })
	w.deviceLag = 8 * time.Second
	w.view("n2", "n3", "n1")
	w.await("the first supply is being switched on", func() bool { return len(w.strikes) == 3 })
	w.deviceLag, calls = 0, nil
	w.view("n3", "n2")
	if w.pass(15 * time.Second); strings.Join(calls, ", ") != "on fence, off fence, off second" {
		t.Errorf("the calls ended in this order: %q", calls)
	}
}
