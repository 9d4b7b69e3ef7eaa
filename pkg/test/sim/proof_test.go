package sim

import (
	"path/filepath"
	"strings"
	"testing"
)

// Each scenario holds; its first line says what. Where the simulator can plant the bug that a
// scenario is about, it violates an invariant with it.
func TestReleaseOnlyOnProof(t *testing.T) {
	bugs := map[string]string{
		"init-script": "monitorproof", "flushing": "monitorproof", "no-status": "monitorproof", "killed-stop": "killstop",
		"migration": "noincoming", "migration-target": "noincoming", "full-run": "norecord", "started-at-boot": "noprobe",
		"survivor": "forgetevidence", "survivor-slow-stop": "forgetevidence", "restart-before-detection": "forgetevidence",
		"arbiter-stops": "novoting", "changed-on-a-lost-node": "forgetedits", "changed-in-maintenance": "forgetedits",
	}
	files, err := filepath.Glob("testdata/proof/*.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".txt")
		bug := bugs[name]
		delete(bugs, name)
		t.Run(name, func(t *testing.T) {
			sc, err := Load(file)
			if err != nil {
				t.Fatal(err)
			}
			play(t, sc.String(), 1)
			if bug == "" {
				return
			}
			if r, err := Run(sc, Options{Seed: 1, Plant: plants[bug]}); err != nil || r.Violation == nil || r.Violation.Rule == rulePanic {
				t.Errorf("it also holds with the planted bug %s: %v", bug, err)
			}
		})
	}
	if len(bugs) > 0 {
		t.Errorf("no scenarios for %v", bugs)
	}
}

func TestResetOnlyWithoutProof(t *testing.T) {
	const (
		lost    = "\nat 60s isolate n1\nat 90s expect db somewhere"
		slowDB  = "db start 20s stop 40s\nresource db is detached"
		address = "db-ip start 1s stop 40s\nresource db-ip is scripted detached"
	)
	for _, c := range []struct {
		service string
		resets  bool
	}{
		{"db start 1s stop 40s\nresource db is early" + lost, false},
		{"db start 1s stop 40s\nresource db is unit early" + lost, false},
		{"db start 1s stop 2s\nresource db is detached early" + lost, false},
		{"db start 1s stop 40s\nresource db is detached" + lost, true},
		{"fs start 1s stop 1s\nresource fs is filesystem" + lost, false},
		{"fs start 1s stop 40s\nresource fs is filesystem" + lost, true},
		{address + lost, true},
		{address + "\nservices fencing device policy stop release-timeout 0s" + lost, false},
		{slowDB + "\nat 60s standby n1\nat 65s kill n1 for 1s\nat 119s expect db somewhere", false},
		{slowDB + "\nat 8s kill n1 for 1s\nat 119s expect db somewhere", false},
	} {
		sc, err := Parse([]byte("steady\nservices fencing off policy stop release-timeout 0s\nresource "+c.service+"\nend at 2m"), "x", nil)
		if err != nil {
			t.Fatal(err)
		}
		resets := false
		r, err := Run(sc, Options{Seed: 1, Tell: func(line string) { resets = resets || strings.Contains(line, "resets itself") }})
		if err != nil {
			t.Fatal(err)
		}
		if r.Violation != nil || resets != c.resets {
			t.Errorf("%q: reset %t, violation %v", c.service, resets, r.Violation)
		}
	}
}

func TestAwkwardStatementsAreChecked(t *testing.T) {
	for script, says := range map[string]string{
		"resource db is slow":          `"slow" is none of early, detached`,
		"resource db is unit detached": "of no other kind",
		"noreset\nwatchdog":            "can reset itself",
		"at 1s journal n1":             "journal NODE fails",
		"at 1s enable db":              "enable RESOURCE on NODE",
		"services fencing off policy stop release-timeout 0s\nat 1s rename cache": "cache is in a clone",
	} {
		if _, err := Parse([]byte(script+"\nend at 1m"), "x", nil); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%q: %v, want %q", script, err, says)
		}
	}
}

// Its disk remembers the peer as a member, but it has not seen it since it started.
func TestBootBehindAPartitionFencesNobody(t *testing.T) {
	sc, err := Parse([]byte("nodes n1 n2\nsteady\nservices fencing device policy stop release-timeout 0s\nat 60s crash n2 for 60s\nat 90s isolate n2 for 5m\nend at 7m"), "x", nil)
	if err != nil {
		t.Fatal(err)
	}
	r, err := Run(sc, Options{Seed: 1, Tell: func(line string) {
		if strings.Contains(line, "n1 loses power") {
			t.Error(line)
		}
	}})
	if err != nil || r.Violation != nil {
		t.Fatal(err, r.Violation)
	}
}

func TestHalfThatStopsDuringAShortOutageIsNotFenced(t *testing.T) {
	sc, err := Parse([]byte("nodes 2\nsteady\nservices fencing device policy stop release-timeout 0s\nat 40s standby n1\nat 60s outage for 6s\nat 60.1s stop n1 for 1m\nend at 100s"), "x", nil)
	if err != nil {
		t.Fatal(err)
	}
	left := false
	r, err := Run(sc, Options{Seed: 1, Tell: func(line string) {
		if left = left || strings.Contains(line, "n1 leaves"); strings.Contains(line, "reboot of n1") {
			t.Error(line)
		}
	}})
	if err != nil || r.Violation != nil || !left {
		t.Fatalf("left: %t; %v, %+v", left, err, r)
	}
}
