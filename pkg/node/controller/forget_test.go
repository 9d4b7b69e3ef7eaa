package controller

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/node/exclusion"
)

func TestCleanupFindsWhatRunsWithoutDiscovery(t *testing.T) {
	for name, constraint := range map[string]string{
		"never here":          `<rsc_location id="d" rsc="ip" node="n1" score="-INFINITY" resource-discovery="never"/>`,
		"exclusive elsewhere": `<rsc_location id="d" rsc="ip" node="n2" score="100" resource-discovery="exclusive"/>`,
	} {
		for _, resources := range [][]string{{"ip"}, {"ip", "other"}} {
			t.Run(name, func(t *testing.T) {
				w := twoAddresses(t)
				const unmanaged = `<meta_attributes id="m"><nvpair id="m1" name="is-managed" value="false"/></meta_attributes>`
				w.configure(`"10.0.0.1"/></instance_attributes>`, `"10.0.0.1"/></instance_attributes>`+unmanaged, `</constraints>`, constraint+`</constraints>`)
				w.nodes["n1"].slow["ip_monitor_0"] = 10 * time.Second
				for range 2 { // the second comes before any probe
					w.nodes["n2"].m.CleanupAll(w.now, resources, "", "")
				}
				w.pass(time.Second) // the next edit comes while the probe runs
				w.configure(unmanaged, "")
				w.publish(exclusion.Terms{})
				w.await("ip runs elsewhere", func() bool { return w.owners("ip") != "n1" && w.owners("ip") != "" })
				if owners := w.owners("ip"); owners != "n2" && owners != "n3" {
					t.Errorf("ip is active on %s", owners)
				}
			})
		}
	}
}
