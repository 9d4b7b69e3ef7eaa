package sim

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// database is a cluster whose database runs on n1 and needs 20 s to stop.
func database(setup string) string {
	return "nodes 3\nkeepalive 2s\ndeadtime 10s\nsteady\nservices " + setup + "\nresource db start 1s stop 40s\nat 50s expect db on n1\n"
}

// Each scenario holds, and violates an invariant when the rule that it needs is left out.
func TestExclusionScenarios(t *testing.T) {
	device, unfenced := database("fencing device policy stop release-timeout 0s"), database("fencing off policy stop release-timeout 0s")
	const failedDevice = "at 55s device power fails for 3m\nat 60s isolate n1 for 4m\n"
	for _, c := range []struct{ name, plant, script string }{
		{"the device fails", "timeonly", device + failedDevice},
		{"the device fails under freeze", "timeonly", database("fencing device policy freeze release-timeout 0s") + failedDevice},
		{"a long release-timeout", "timeonly", database("fencing off policy stop release-timeout 60s") + "at 60s isolate n1 for 3m\nat 75s expect ip somewhere\n"},
		{"a hung daemon is restarted", "orphan", unfenced + "at 60s isolate n1 for 2m\nat 60s hang n1 for 20s\nat 63s kill n1 for 1s\n"},
		{"timers change node by node", "owntimers", unfenced + "at 60s reload n1 deadtime 60s\nat 2m reload n2 deadtime 60s\nat 3m reload n3 deadtime 60s\n"},
		{"a node with longer timers is lost", "owntimers", unfenced + "at 60s reload n1 deadtime 60s\nat 2m isolate n1 for 3m\n"},
		{"a copy of the owner boots", "newestname", unfenced + "at 60s twin n1 for 1m\nat 110s expect db on n1\n"},
		{"the owner restarts beside its copy", "newestname", unfenced + "at 60s twin n1 for 1m\nat 90s restart n1\n"},
		{"a node restarts beside the copy of another", "newestname", unfenced + "at 60s twin n2 for 1m\nat 75s restart n1\n"},
		{"the switch is away for 7 s", "onebound", device + "at 60s outage for 7s\nat 70s expect db on n1\n"},
		{"the switch is away for 12 s", "onebound", device + "at 60s outage for 12s\nat 80s expect quorum n1\n"},
		{"the cluster is stopped", "novoting", unfenced + "at 60s shutdown for 3m\n"},
		{"a node in maintenance is lost", "timeonly", unfenced + "at 60s maintenance n1 for 40s\nat 70s isolate n1 for 2m\n"},
		{"a restart", "forgetattrs", unfenced + "at 60s restart n1\nat 80s restart n2\nat 100s restart n3\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			script := c.script + "settle at 6m"
			sc, err := Parse([]byte(script), c.name, nil)
			if err != nil {
				t.Fatal(err)
			}
			var found []string
			for seed := range uint64(3) {
				play(t, script, seed)
				r, err := Run(sc, Options{Seed: seed, Plant: plants[c.plant]})
				if err != nil {
					t.Fatal(err)
				}
				if r.Violation != nil && r.Violation.Rule != rulePanic {
					found = append(found, r.Violation.Error())
				}
			}
			if len(found) == 0 {
				t.Fatalf("it also holds with the planted bug %s", c.plant)
			}
			t.Log(found[0])
		})
	}
}

func TestEachPolicyWithoutQuorum(t *testing.T) {
	for policy, want := range map[string][]string{
		"stop":    {"db", "replica", "cache"},
		"suicide": {"db", "replica", "cache"},
		"demote":  {"db", "cache"},
		"freeze":  nil,
		"ignore":  nil,
	} {
		sc, err := Parse([]byte(database("fencing off policy "+policy+" release-timeout 60s")+"at 60s isolate n1\nend at 3m"), policy, nil)
		if err != nil {
			t.Fatal(err)
		}
		var trace strings.Builder
		r, err := Run(sc, Options{Seed: 1, Tell: func(line string) { trace.WriteString(line + "\n") }})
		if err != nil || r.Violation != nil {
			t.Fatalf("%s: %v %v", policy, err, r.Violation)
		}
		_, after, _ := strings.Cut(trace.String(), "* isolate n1")
		stopped := slices.DeleteFunc([]string{"db", "replica", "cache"}, func(name string) bool { return !strings.Contains(after, "n1 "+name+" is not active") })
		moved, ended := strings.Contains(after, " db is active"), strings.Contains(after, "n1 the daemon")
		if !slices.Equal(stopped, want) || moved != (want != nil) || ended != (policy == "suicide") {
			t.Errorf("%s: n1 stopped %v, its daemon ended: %t, the database moved: %t\n%s", policy, stopped, ended, moved, after)
		}
	}
}

// What moves to the last node just before the quorum leaves gets its whole stop timeout too.
func TestLastStartBeforeTheQuorumLeaves(t *testing.T) {
	for seed := range uint64(40) {
		sc, err := Parse([]byte("nodes 3\nresource db start 10ms stop 15s\nat 1m stop "+[]string{"n1", "n3"}[seed%2]+"\nat 3m stop n2\nend at 5m"), "x", nil)
		if err != nil {
			t.Fatal(err)
		}
		r, err := Run(sc, Options{Seed: seed + 1, Trace: func(line string) {
			if strings.Contains(line, "db was released by force") {
				t.Errorf("seed %d: %s", seed+1, line)
			}
		}})
		if err != nil || r.Violation != nil {
			t.Fatalf("seed %d: %v %v", seed+1, err, r.Violation)
		}
	}
}

func TestFencedPairThatNeverMetWaits(t *testing.T) {
	for _, setup := range []string{"services fencing device", "watchdog\nservices fencing on"} {
		play(t, "nodes 2\n"+setup+" policy stop release-timeout 0s\nat 0s cut n1 n2 for 5m\nat 4m expect db nowhere\nsettle at 6m", 1)
	}
}

// Rare interleavings; the first line of each file says what must hold.
func TestRaces(t *testing.T) {
	files, err := filepath.Glob("testdata/races/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("%d scenarios: %v", len(files), err)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			script, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			play(t, string(script), 1)
		})
	}
}
