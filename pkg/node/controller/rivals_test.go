package controller

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/node/exclusion"
)

// edit changes the configuration as the daemon does: the rules come before any decision.
func (w *world) edit(pairs ...string) {
	w.t.Helper()
	w.onSchedule = func() { w.publish(exclusion.Terms{}) }
	w.configure(pairs...)
	w.onSchedule = nil
	w.publish(exclusion.Terms{})
	w.pass(10 * time.Second)
}

const rivalDB = `<primitive id="db" class="ocf" provider="heartbeat" type="Stateful"/>`

func metaSet(id string, pairs ...string) string {
	text := `<meta_attributes id="` + id + `">`
	for i := 0; i < len(pairs); i += 2 {
		text += `<nvpair id="` + id + pairs[i] + `" name="` + pairs[i] + `" value="` + pairs[i+1] + `"/>`
	}
	return text + `</meta_attributes>`
}

func TestRequiresDoesNotWaiveFencing(t *testing.T) {
	for _, requires := range []string{"quorum", "nothing"} {
		defaults := `<rsc_defaults>` + metaSet("d", "requires", requires) + `</rsc_defaults></configuration>`
		t.Run(requires+" on a member", func(t *testing.T) {
			w := fencingWorld(t, "n1", "n2", "n3")
			w.edit(`</configuration>`, defaults, `</resources>`, rivalDB+`</resources>`, `</constraints>`, `<rsc_location id="ld" rsc="db" node="n2" score="500"/></constraints>`)
			w.nodes["n1"].fail["ip_stop_0"] = 1
			w.edit(`rsc="ip" node="n1"`, `rsc="ip" node="n3"`)
			w.edit(`rsc="db" node="n2"`, `rsc="db" node="n3"`)
			w.want("ip", "n1")
			w.want("db", "n3") // it never ran on n1
			w.crash("n1", "n2", "n3")
			w.expired["n1"] = true
			w.awaitOwners("ip", "n3")
		})
		t.Run(requires+" in a pair", func(t *testing.T) {
			w := fencingWorld(t, "n1", "n2")
			w.edit(`</configuration>`, defaults)
			w.crash("n1", "n2")
			w.expired["n1"] = true
			w.pass(time.Minute)
			w.want("ip", "")
			if err := w.confirm("n2", "n1"); err != nil {
				t.Fatal(err)
			}
			w.awaitOwners("ip", "n2")
		})
	}
}

// rivalFaults keep db from stopping on n1, for good or for a minute.
var rivalFaults = map[string]func(w *world, id string){
	"slow stop":   func(w *world, id string) { w.nodes["n1"].slow[id+"_stop_0"] = time.Minute },
	"failed stop": func(w *world, id string) { w.nodes["n1"].fail[id+"_stop_0"] = 1 },
	"maintenance": func(w *world, _ string) {
		w.edit(`uname="n1"/>`, `uname="n1"><instance_attributes id="na"><nvpair id="nm" name="maintenance" value="true"/></instance_attributes></node>`)
	},
}

func TestInstanceWaitsForItsRival(t *testing.T) {
	const only = `<rsc_location id="only" rsc-pattern="^(c|db)$"><rule id="r" score="-INFINITY"><expression id="e" attribute="#uname" operation="ne" value="n1"/></rule></rsc_location>`
	anonymous, unique := `<clone id="c">`+rivalDB+`</clone>`, `<clone id="c">`+metaSet("m", "globally-unique", "true", "clone-max", "1")+rivalDB+`</clone>`
	for _, tc := range []struct{ name, from, was, to, is string }{
		{"confined clone", anonymous, "db", anonymous, "db"},
		{"into a confined clone", rivalDB, "db", anonymous, "db"},
		{"into a unique clone", rivalDB, "db", unique, "db:0"},
		{"made anonymous", unique, "db:0", anonymous, "db"},
		{"out of a unique clone", unique, "db:0", rivalDB, "db"},
	} {
		for name, fault := range rivalFaults {
			t.Run(tc.name+", "+name, func(t *testing.T) {
				w := twoAddresses(t)
				w.edit(`</resources>`, tc.from+`</resources>`, `</constraints>`, only+`</constraints>`)
				w.want(tc.was, "n1")
				fault(w, tc.was)
				w.edit(tc.from, tc.to, `"ne" value="n1"`, `"ne" value="n3"`)
				if strings.Contains(w.owners(tc.is), "n3") {
					t.Fatal("it has started on n3")
				}
				if name == "slow stop" {
					w.pass(time.Minute)
					w.awaitOwners(tc.is, "n3")
				} else if tc.to == anonymous && !w.logged("the start of db on n3 waits: it has not stopped on n1") {
					t.Error("the wait is not explained")
				}
			})
		}
	}
}

func TestServiceThatIsMadePromotable(t *testing.T) {
	convert := func(t *testing.T, prepare func(w *world, id string), primitive string) *world {
		w := twoAddresses(t)
		w.shared = map[string]bool{"db": true}
		w.edit(`</resources>`, rivalDB+`</resources>`, `</constraints>`, `<rsc_location id="ld" rsc="db" node="n1" score="5"/></constraints>`)
		w.nodes["n3"].m.Attribute(w.now, "master-db", new("1000"))
		prepare(w, "db")
		w.edit(rivalDB, `<clone id="c">`+metaSet("m", "promotable", "true")+primitive+`</clone>`)
		return w
	}
	changed := strings.Replace(rivalDB, `/>`, `><instance_attributes id="p"><nvpair id="p1" name="replicate" value="1"/></instance_attributes></primitive>`, 1)
	for name, fault := range rivalFaults {
		t.Run(name, func(t *testing.T) {
			w := convert(t, fault, changed)
			if w.want("db promoted", ""); name == "slow stop" {
				w.pass(time.Minute)
				w.awaitOwners("db promoted", "n3")
			}
		})
	}
	t.Run("its agent tells the role", func(t *testing.T) {
		w := convert(t, func(w *world, _ string) { w.nodes["n1"].running["db promoted"] = true }, rivalDB)
		w.want("db promoted", "n3")
		if _, stopped := w.nodes["n1"].ops["db_stop_0"]; stopped {
			t.Error("it was restarted on n1")
		}
	})
}

// By the configuration alone the clone is confined to n1. An attribute opens n3 as well.
func TestCloneThatAnAttributeSpreads(t *testing.T) {
	w := twoAddresses(t)
	w.shared = map[string]bool{"db": true}
	w.edit(`</resources>`, `<clone id="c">`+rivalDB+`</clone></resources>`, `</constraints>`, `<rsc_location id="only" rsc="c"><rule id="r" score="-INFINITY">`+
		`<expression id="e" attribute="#uname" operation="ne" value="n1"/><expression id="f" attribute="fit" operation="not_defined"/></rule></rsc_location></constraints>`)
	w.want("db", "n1")
	w.nodes["n3"].m.Attribute(w.now, "fit", new("1"))
	w.pass(10 * time.Second)
	if !w.nodes["n1"].running["db"] || !w.nodes["n3"].running["db"] {
		t.Errorf("it runs on %s", w.owners("db"))
	}
}
