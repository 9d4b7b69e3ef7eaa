package sim

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Each scenario holds; its first line says what.
func TestServedWithoutQuorum(t *testing.T) {
	files, err := filepath.Glob("testdata/served/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("%d scenarios: %v", len(files), err)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			sc, err := Load(file)
			if err != nil {
				t.Fatal(err)
			}
			play(t, sc.String(), 1)
		})
	}
}

func TestServedInvariantsFindPlantedBugs(t *testing.T) {
	for _, c := range []struct{ plant, scenario, rule string }{
		{"norenew", "heartbeats-lost", "steady"}, {"deafowner", "two-owners", "twice"},
		{"noannounce", "two-owners", "arp"}, {"gateserved", "order-of-names", "unserved"},
	} {
		sc, err := Load("testdata/served/" + c.scenario + ".txt")
		if err != nil {
			t.Fatal(err)
		}
		sc.Steps = slices.DeleteFunc(sc.Steps, func(e Step) bool { return e.Verb == "expect" })
		r, err := Run(sc, Options{Seed: 1, Plant: plants[c.plant]})
		if err != nil {
			t.Fatal(err)
		}
		if r.Violation == nil || r.Violation.Rule != c.rule {
			t.Errorf("%s does not violate %q: %v", c.plant, c.rule, r.Violation)
		}
	}
}

// The meta attribute in a configuration of the user has the same effect as the line "served".
func TestServedInAConfiguration(t *testing.T) {
	const own = `<primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr">`
	config := strings.Replace(defaultCIB, own, own+`<meta_attributes id="m"><nvpair id="m-serve" name="without-quorum" value="serve"/></meta_attributes>`, 1)
	sc, err := Parse([]byte("cib own.xml\nat 60s outage\nat 90s expect ip somewhere\nat 90s expect web-ip nowhere\nsettle at 2m"), "own", func(string) ([]byte, error) { return []byte(config), nil })
	if err != nil {
		t.Fatal(err)
	}
	if r, err := Run(sc, Options{Seed: 1}); err != nil || r.Violation != nil {
		t.Errorf("%v, %v", r.Violation, err)
	}
}
