package controller

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

// A service is given every other shape and moved in one edit, while it does not stop on its node.
// Without QUORATE_LONG a sample of the cases runs.
func TestReshapedServiceHasOneWriter(t *testing.T) {
	clone := func(inner string, meta ...string) string {
		return `<clone id="top">` + metaSet("m", append(meta, "interleave", "true")...) + inner + `</clone>`
	}
	const first = `<primitive id="first" class="ocf" provider="heartbeat" type="Dummy"/>`
	shapes := map[string]string{
		"primitive":    rivalDB,
		"group":        `<group id="top">` + first + rivalDB + `</group>`,
		"clone":        clone(rivalDB),
		"cloned group": clone(`<group id="g">` + first + rivalDB + `</group>`),
		"one instance": clone(rivalDB, "clone-max", "1"),
		"unique":       clone(rivalDB, "clone-max", "1", "globally-unique", "true"),
		"promotable":   clone(rivalDB, "promotable", "true"),
	}
	count := 0
	for _, from := range slices.Sorted(maps.Keys(shapes)) {
		for _, to := range slices.Sorted(maps.Keys(shapes)) {
			for _, id := range []string{"db", "db2"} {
				for _, fault := range slices.Sorted(maps.Keys(rivalFaults)) {
					for _, setup := range []string{"no fencing", "requires nothing"} {
						if count++; count%11 != 0 && os.Getenv("QUORATE_LONG") == "" {
							continue
						}
						t.Run(strings.Join([]string{from, to, id, fault, setup}, ","), func(t *testing.T) {
							reshape(t, shapes[from], strings.Replace(shapes[to], `"db"`, `"`+id+`"`, 1), fault, setup != "no fencing")
						})
					}
				}
			}
		}
	}
}

func reshape(t *testing.T, from, to, fault string, fencing bool) {
	w := twoAddresses(t)
	if fencing {
		w = fencingWorld(t, "n1", "n2", "n3")
		w.edit(`</configuration>`, `<rsc_defaults>`+metaSet("d", "requires", "nothing")+`</rsc_defaults></configuration>`)
	}
	runs := func(node string) bool {
		return slices.ContainsFunc(slices.Collect(maps.Keys(w.nodes[node].running)), func(id string) bool { return strings.HasPrefix(id, "db") })
	}
	for _, n := range w.nodes {
		n.m.Attribute(w.now, "master-db", new("10"))
	}
	w.edit(`</resources>`, from+`</resources>`, `</constraints>`, `<rsc_location id="only" rsc-pattern="^(top|db2?)$">`+
		`<rule id="r" score="-INFINITY"><expression id="e" attribute="#uname" operation="ne" value="n1"/></rule></rsc_location></constraints>`)
	rivalFaults[fault](w, map[bool]string{false: "db", true: "db:0"}[w.nodes["n1"].running["db:0"]])
	w.edit(from, to, `"ne" value="n1"`, `"ne" value="n3"`)
	if runs("n1") == runs("n3") {
		t.Fatalf("n1 runs %v, and n3 %v", w.nodes["n1"].running, w.nodes["n3"].running)
	}
	if fault != "slow stop" {
		return
	}
	if w.pass(time.Minute); runs("n1") || !runs("n3") {
		t.Errorf("after the stop n1 runs %v, and n3 %v", w.nodes["n1"].running, w.nodes["n3"].running)
	}
}
