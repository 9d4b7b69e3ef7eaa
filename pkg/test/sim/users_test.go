package sim

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// Configurations that people have had, of both dialects, run without a violation or are
// refused in one sentence that names the file and the line. -runs 100 takes all of them.
func TestConfigurationsOfUsers(t *testing.T) {
	var files []string
	for _, dir := range []string{"conformance/cases", "conformance/hb2", "reference/h2c-oracle"} {
		list, _ := filepath.Glob("../../../../shared/" + dir + "/*.xml")
		files = append(files, list...)
	}
	if len(files) == 0 {
		t.Skip("SKIPPED: the recorded configurations are not here")
	}
	each := 12
	if *runsFlag >= 100 {
		each = 1
	}
	ran, refused := 0, 0
	for i := 0; i < len(files); i += each {
		b, err := os.ReadFile(files[i])
		if err != nil {
			t.Fatal(err)
		}
		name := filepath.Base(files[i])
		root, err := ReadCIB(b, name)
		if err != nil {
			refused++
			t.Log(err)
			if text := err.Error(); !strings.HasPrefix(text, name+":") || strings.Contains(text, "\n") {
				t.Errorf("refused: %v", err)
			}
			continue
		}
		p := Plan{Nodes: 3, Keepalive: defaultKeepalive, Deadtime: defaultDeadtime, Every: 30 * time.Second, CIB: func(sc *Scenario) { sc.SetCIB(root, "") }}
		sc, err := p.Scenario(*seedFlag, 15*time.Minute)
		if err != nil {
			t.Fatal(name, err)
		}
		r, err := Run(sc, Options{Seed: *seedFlag})
		if name == "colocated-utilization-clone.xml" {
			// After a cleanup the policy engine, Pacemaker's too, moves one copy of a group to
			// where there is another, and finds no room for what depends on it.
			if r.Violation == nil {
				t.Errorf("%s has no violation any more: remove the exception", name)
			}
			continue
		}
		if err != nil || r.Violation != nil {
			t.Errorf("%s: %v %v", name, err, r.Violation)
		}
		ran++
	}
	t.Logf("%d ran, %d were refused", ran, refused)
	if ran < 10*refused {
		t.Errorf("%d of %d were refused", refused, ran+refused)
	}
}
