package controller

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/fencing"
)

// A node has two power supplies, and rejoins at any moment of its fencing.
func TestNodeThatRejoinsBetweenTwoDevicesIsSpared(t *testing.T) {
	for at := 100 * time.Millisecond; at < time.Second; at += 100 * time.Millisecond {
		w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
		w.configure(`</resources>`, `<primitive id="second" class="stonith" type="fence_x"><instance_attributes id="s-p"><nvpair id="s-h" name="pcmk_host_list" value="n1"/></instance_attributes></primitive></resources>`,
			`</constraints>`, `</constraints><fencing-topology><fencing-level id="l" target="n1" index="1" devices="fence,second"/></fencing-topology>`)
		w.pass(2 * time.Second)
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
