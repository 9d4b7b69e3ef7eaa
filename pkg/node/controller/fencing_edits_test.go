package controller

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/fencing"
)

func TestCorrectedOutletCountsDuringTheDelay(t *testing.T) {
	w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
	w.with("pcmk_delay_base", "10s")
	w.with("pcmk_host_map", "n1:wrong")
	var ports []string
	w.power = func(by string, o *fencing.Order) error {
		ports = append(ports, o.Port)
		return w.powerOff(by, o)
	}
	w.crash("n1", "n2", "n3")
	w.pass(5 * time.Second)
	w.configure("n1:wrong", "n1:right")
	if w.pass(7 * time.Second); !slices.Equal(ports, []string{"right"}) {
		t.Errorf("outlets that were switched by the end of the first delay: %q", ports)
	}
}

// The first level fails slowly, and the second is edited meanwhile.
func TestEditedLevelCountsBeforeItIsTried(t *testing.T) {
	const level = `<fencing-level id="l2" target="n1" index="2" devices="second"/>`
	for _, row := range []struct {
		name, from, to string
		want           []string
	}{
		{"corrected", "n1:wrong", "n1:right", []string{"fence n1", "fence n1", "second right"}},
		{"removed", level, "", []string{"fence n1", "fence n1"}},
		{"unchanged", `id="l2"`, `id="l3"`, []string{"fence n1", "fence n1", "second wrong"}},
	} {
		w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
		w.configure(`</resources>`, `<primitive id="second" class="stonith" type="fence_x"><instance_attributes id="s-p"><nvpair id="s-m" name="pcmk_host_map" value="n1:wrong"/></instance_attributes></primitive></resources>`,
			`</constraints>`, `</constraints><fencing-topology><fencing-level id="l1" target="n1" index="1" devices="fence"/>`+level+`</fencing-topology>`)
		w.pass(2 * time.Second)
		var calls []string
		w.power = func(by string, o *fencing.Order) error {
			if calls = append(calls, o.Device+" "+o.Port); o.Device == "fence" {
				return errBroken
			}
			return w.powerOff(by, o)
		}
		w.crash("n1", "n2", "n3")
		w.await("the first level is called", func() bool { s := w.nodes["n2"].m.strikes["n1"]; return s != nil && s.key != "" })
		w.configure(row.from, row.to)
		if w.pass(3 * time.Second); !slices.Equal(calls, row.want) {
			t.Errorf("%s: calls %q, want %q", row.name, calls, row.want)
		}
	}
}

// The delay favours n1, but it could take nothing over. A peer that does not fence it is fenced in the end.
func TestHalfWithAFailedStopGivesWay(t *testing.T) {
	w := deviceWorld(t, "n1 n2", "n1", "n2")
	w.with("pcmk_delay_base", "n1:10s")
	w.power = w.powerOff
	w.nodes["n1"].fail["ip_stop_0"] = 1
	w.configure(`<rsc_location id="l1" rsc="ip" node="n1" score="200"`, `<rsc_location id="l1" rsc="ip" node="n2" score="INFINITY"`)
	w.pass(2 * time.Second)
	w.crash("n2", "n1")
	w.pass(time.Minute)
	w.shots(0)
	if w.pass(time.Minute); !slices.Equal(w.strikes, []string{"reboot n2 by fence at n1"}) {
		t.Errorf("done was %q", w.strikes)
	}
}

// outlets lets n1 die when all its power supplies are off, and returns the outlets that are off.
func (w *world) outlets(supplies ...string) map[string]bool {
	off := map[string]bool{}
	w.power = func(by string, o *fencing.Order) error {
		outlet := o.Device + " " + o.Port
		off[outlet] = true
		if o.Action != "on" && !slices.ContainsFunc(supplies, func(s string) bool { return !off[s] }) {
			_ = w.powerOff(by, o)
		}
		if o.Action != "off" {
			delete(off, outlet)
		}
		for _, on := range o.Then {
			if !w.nodes[by].m.Superseded(Strike{*o}) {
				delete(off, on.Device+" "+on.Port)
			}
		}
		return nil
	}
	return off
}

func (w *world) awaitCall(device string) {
	w.t.Helper()
	w.await(device+" is called", func() bool {
		s := w.nodes["n2"].m.strikes["n1"]
		return s != nil && s.key != "" && s.steps[0][0].Device == device
	})
}

// n1 is partitioned, and the level as it was would leave it running.
func TestLevelThatIsEditedDuringItsLastCallIsRepeated(t *testing.T) {
	const wrong, hosts = `<nvpair id="m" name="pcmk_host_map" value="n1:wrong"/>`, `<nvpair id="fence-h"`
	for _, row := range []struct{ name, right, before, last string }{
		{"outlet", hosts, wrong + hosts, "second"},
		{"supply", `devices="fence,second"`, `devices="fence"`, "fence"},
	} {
		w := twoSupplies(t)
		w.configure(row.right, row.before)
		w.pass(time.Second)
		off := w.outlets("fence n1", "second n1")
		w.deviceLag = time.Second
		w.view("n2", "n3")
		w.awaitCall(row.last)
		w.configure(row.before, row.right)
		w.await("n1 counts as fenced", func() bool { return w.nodes["n2"].m.fences.IsDown("n1") })
		if w.nodes["n1"].up || len(off) > 0 {
			t.Errorf("%s: n1 is up: %t; off: %v; done was %q", row.name, w.nodes["n1"].up, off, w.strikes)
		}
	}
}

func TestSupplyOfAReplacedLevelIsSwitchedOnAgain(t *testing.T) {
	w := twoSupplies(t)
	off := w.outlets("second n1")
	w.view("n2", "n3")
	w.awaitCall("fence")
	w.configure(`devices="fence,second"`, `devices="second"`)
	if w.pass(5 * time.Second); w.nodes["n1"].up || len(off) > 0 {
		t.Errorf("n1 is up: %t; off: %v; done was %q", w.nodes["n1"].up, off, w.strikes)
	}
}

func TestMemberIsSparedBetweenTwoSupplies(t *testing.T) {
	w := twoSupplies(t)
	off := w.outlets("fence n1", "second n1")
	w.nodes["n1"].fail["ip_stop_0"] = 1
	w.configure(`<rsc_location id="l1" rsc="ip" node="n1" score="200"`, `<rsc_location id="l1" rsc="ip" node="n2" score="INFINITY"`)
	w.awaitCall("fence")
	w.configure(`name="stonith-enabled" value="true"`, `name="stonith-enabled" value="false"`)
	if w.pass(5 * time.Second); !w.nodes["n1"].up || len(off) > 0 {
		t.Errorf("n1 is up: %t; off: %v; done was %q", w.nodes["n1"].up, off, w.strikes)
	}
}

// The device "second" has a delay of 6 s. That of "fence" counts towards it.
func TestDelayOfALaterDevice(t *testing.T) {
	const twoLevels = `devices="fence"/><fencing-level id="l2" target="n1" index="2" devices="second"`
	for _, row := range []struct {
		levels, first string
		want          map[string]int
	}{
		{`devices="fence,second"`, "0s", map[string]int{"fence": 6, "second": 6}},
		{twoLevels, "0s", map[string]int{"fence": 0, "second": 6}},
		{twoLevels, "6s", map[string]int{"fence": 6, "second": 6}},
	} {
		w := twoSupplies(t)
		w.with("pcmk_delay_base", row.first)
		w.configure(`devices="fence,second"`, row.levels, `<nvpair id="s-h"`, `<nvpair id="s-d" name="pcmk_delay_base" value="6s"/><nvpair id="s-h"`)
		w.pass(time.Second)
		begun, at := w.now, map[string]int{}
		w.power = func(_ string, o *fencing.Order) error {
			if at[o.Device] = int(w.now.Sub(begun).Truncate(3 * time.Second).Seconds()); o.Device == "fence" && o.Final {
				return errBroken
			}
			return nil
		}
		w.crash("n1", "n2", "n3")
		if w.pass(20 * time.Second); !maps.Equal(at, row.want) {
			t.Errorf("%s with %s: called after %v s, want %v", row.levels, row.first, at, row.want)
		}
	}
}

func TestSuccessOfAWithdrawnDeviceDoesNotCount(t *testing.T) {
	w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
	w.deviceLag = 3 * time.Second
	w.power = func(string, *fencing.Order) error { return nil }
	w.view("n2", "n3")
	w.awaitCall("fence")
	w.configure(`value="n1 n2 n3"`, `value="n2 n3"`)
	if w.pass(time.Minute); w.nodes["n2"].m.fences.IsDown("n1") {
		t.Errorf("n1 counts as fenced after %q", w.strikes)
	}
}

func TestPriorityDelayOutlastsARestart(t *testing.T) {
	w := deviceWorld(t, "n1 n2", "n1", "n2")
	w.configure(`name="stonith-enabled" value="true"/>`, `name="stonith-enabled" value="true"/><nvpair id="x" name="priority-fencing-delay" value="15s"/>`,
		`type="IPaddr">`, `type="IPaddr"><meta_attributes id="ip-meta"><nvpair id="ip-prio" name="priority" value="10"/></meta_attributes>`)
	w.pass(time.Second)
	w.crash("n1", "n2")
	w.pass(time.Second)
	m := w.nodes["n2"].m
	saved := m.Memory()
	m.peerDelay = 0
	if m.Resume(saved); m.headStartOf(&pengine.GraphAction{Node: "n1"}) != 15*time.Second {
		t.Errorf("the delay is lost: %+v", saved)
	}
	if m.peerDelay, m.knowsShares = 0, false; m.headStartOf(&pengine.GraphAction{Node: "n1"}) != 15*time.Second {
		t.Error("a daemon that starts with nothing gives no delay")
	}
	w.boot("n1")
	if w.view("n2", "n1"); m.Memory().PeerDelay != 0 {
		t.Error("the delay outlasts the peer's return")
	}
}
