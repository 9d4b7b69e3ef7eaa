package controller

import (
	"slices"
	"testing"
	"time"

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
