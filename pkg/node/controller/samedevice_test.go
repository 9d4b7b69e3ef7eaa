package controller

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/node/exclusion"
)

func TestFileSystemWaitsForItsNeighbourOnTheDevice(t *testing.T) {
	filesystem := func(id string) string {
		return `<primitive id="` + id + `" class="ocf" provider="heartbeat" type="Filesystem"><instance_attributes id="` + id + `-p">` +
			`<nvpair id="` + id + `-d" name="device" value="/dev/sdb"/></instance_attributes></primitive>`
	}
	for name, fault := range map[string]func(*world){
		"a slow stop":   func(w *world) { w.nodes["n1"].slow["a_stop_0"] = time.Minute },
		"a failed stop": func(w *world) { w.nodes["n1"].fail["a_stop_0"] = 1 },
		"a lost node": func(w *world) {
			w.publish(exclusion.Terms{Holds: map[string]time.Duration{"a": exclusion.Unbounded}})
			w.crash("n1", "n2", "n3")
			w.expired["n1"] = true
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := twoAddresses(t)
			w.configure(`</resources>`, filesystem("a")+filesystem("b")+`</resources>`, `</constraints>`,
				`<rsc_location id="la" rsc="a" node="n1" score="500"/><rsc_location id="lb" rsc="b" node="n1" score="500"/></constraints>`)
			w.publish(exclusion.Terms{})
			w.awaitOwners("a", "n1")
			w.awaitOwners("b", "n1")
			fault(w)
			w.configure(`rsc="a" node="n1"`, `rsc="a" node="n3"`, `rsc="b" node="n1"`, `rsc="b" node="n3"`)
			w.pass(10 * time.Second)
			if w.want("b", ""); name == "a slow stop" {
				w.pass(time.Minute)
				w.awaitOwners("b", "n3")
			}
		})
	}
}
