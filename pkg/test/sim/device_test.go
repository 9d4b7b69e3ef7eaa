package sim

import (
	"os"
	"strings"
	"testing"
	"time"
)

// A device that says "done" and does nothing: a pair gets two owners, which no software can
// prevent. They are told apart from violations and counted, and end when both meet again. Of
// three nodes the one that is cut off has let go, whatever the device says.
func TestDeviceLies(t *testing.T) {
	const script = "cib ../../../docs/scenarios/11-fencing-pair.xml\nat 50s device power lies for 3m\nat 60s isolate alice for 2m\nsettle at 8m"
	for seed := range uint64(10) {
		pair, three := play(t, "nodes alice bob\n"+script, seed), play(t, "nodes alice bob carol\n"+script, seed)
		if pair.Lied != 1 || pair.Doubles != 0 || pair.LiedFor < 30*time.Second || pair.LiedFor > 2*time.Minute {
			t.Errorf("seed %d: a pair has two owners %d times, %s in all, and %d times without a lie", seed, pair.Lied, pair.LiedFor, pair.Doubles)
		}
		if text := pair.Summary(); !strings.Contains(text, "a fence device said \"off\" and did nothing") {
			t.Errorf("the summary does not tell:\n%s", text)
		}
		if three.Lied != 0 || three.Failovers == 0 {
			t.Errorf("seed %d: of three nodes %d times two own it, after %d failovers", seed, three.Lied, three.Failovers)
		}
	}
}

// A device that hangs is given up after its timeout. Where a quorum has a lease, an address
// moves meanwhile; a pair waits, tries again, and takes over when the device works.
func TestDeviceHangs(t *testing.T) {
	const script = "cib ../../../docs/scenarios/11-fencing-pair.xml\nat 50s device power hangs for 5m\nat 60s crash alice for 20m\n"
	for seed := range uint64(5) {
		play(t, "nodes alice bob carol\n"+script+"at 80s expect vip somewhere\nat 5m expect vip somewhere\nsettle at 25m", seed)
		play(t, "nodes alice bob\n"+script+"at 330s expect vip nowhere\nat 15m expect vip on bob\nsettle at 25m", seed)
	}
}

// play runs a script that must not violate anything.
func play(t *testing.T, script string, seed uint64) *Result {
	t.Helper()
	sc, err := Parse([]byte(script), "x", os.ReadFile)
	if err != nil {
		t.Fatal(err)
	}
	r, err := Run(sc, Options{Seed: seed})
	if err != nil || r.Violation != nil {
		t.Fatalf("seed %d: %v %v", seed, err, r.Violation)
	}
	return r
}

// Random faults with devices that fail, hang and lie, on pairs and more nodes.
func TestBadDevicesAtRandom(t *testing.T) {
	b, err := os.ReadFile("../../../docs/scenarios/12-bad-power-switch.xml")
	if err != nil {
		t.Fatal(err)
	}
	names := strings.NewReplacer("alice bob carol", "n1 n2 n3 n4 n5", "alice:1;bob:2;carol:3", "n1:1;n2:2;n3:3;n4:4;n5:5", `node="alice"`, `node="n1"`)
	root, err := ReadCIB([]byte(names.Replace(string(b))), "devices")
	if err != nil {
		t.Fatal(err)
	}
	for _, nodes := range []int{2, 3, 5} {
		var sum Result
		for seed := *seedFlag; seed < *seedFlag+uint64(max(4, *runsFlag)); seed++ {
			p := Plan{Nodes: nodes, Keepalive: defaultKeepalive, Deadtime: defaultDeadtime, Every: 30 * time.Second, CIB: func(sc *Scenario) { sc.SetCIB(root, "") }}
			sc, err := p.Scenario(seed, time.Hour)
			if err != nil {
				t.Fatal(err)
			}
			r, err := Run(sc, Options{Seed: seed})
			if err != nil || r.Violation != nil {
				t.Fatalf("%d nodes, seed %d: %v %v", nodes, seed, err, r.Violation)
			}
			sum.Add(r)
		}
		if nodes > 2 && sum.Lied > 0 {
			t.Errorf("%d nodes: two owners", nodes)
		}
		t.Logf("%d nodes\n%s", nodes, sum.Summary())
	}
}
