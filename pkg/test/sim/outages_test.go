package sim

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

// fencedAt runs faults, whose first line gives the number of nodes, at deadtime 10s with a fence device.
// It returns the second at which the fencing of each node was first ordered.
func fencedAt(t *testing.T, faults string) map[string]float64 {
	t.Helper()
	nodes, steps, _ := strings.Cut(faults, "\n")
	sc, err := Parse([]byte(nodes+"\nkeepalive 500ms\ndeadtime 10s\nsteady\nservices fencing device policy stop release-timeout 0s\n"+steps+"\nend at 2m"), "x", nil)
	if err != nil {
		t.Fatal(err)
	}
	fenced := map[string]float64{}
	r, err := Run(sc, Options{Seed: 1, Trace: func(line string) {
		var at float64
		var dc, by, node string
		if _, err := fmt.Sscanf(line, `%f %s stonith-ng: Requesting that %s perform "reboot" action targeting %s`, &at, &dc, &by, &node); err == nil && fenced[node] == 0 {
			fenced[node] = at
		}
	}})
	if err != nil || r.Violation != nil {
		t.Fatalf("%v %v\n%s", err, r.Violation, faults)
	}
	return fenced
}

// Two nodes miss each other because their outages overlap, so one of them is left out of a view.
func TestNobodyIsFencedBeforeItsDeadtime(t *testing.T) {
	for _, faults := range []string{
		"nodes 3\nat 60s isolate n2 for 11s\nat 68.5s isolate n3 for 9s",
		"nodes 3\nat 60s isolate n2 for 11s\nat 68.5s freeze n3 for 9s",
		"nodes 5\nat 60s isolate n4 for 6s\nat 65s isolate n5 for 6s\nat 70.5s isolate n4 for 7.5s",
		"nodes 5\nat 60s isolate n4 for 6s\nat 65s isolate n5 for 6s\nat 70s isolate n4 for 6s\nat 75s isolate n5 for 6s",
		"nodes 3\nat 60s isolate n2 for 6s\nat 66s isolate n3 for 6s\nat 72s isolate n1 for 6s",
		"nodes 3\nat 60341ms isolate n1 for 4340ms\nat 64830ms isolate n3 for 5613ms\nat 70425ms cut n1 > n2 for 4s\nat 70425ms cut n1 > n3 for 4s",
		"nodes 5\nat 60367ms isolate n2 for 5275ms\nat 64416ms isolate n3 for 6346ms\nat 70352ms isolate n1 for 5314ms\nat 74191ms freeze n4 for 6475ms",
	} {
		fenced := fencedAt(t, faults)
		delete(fenced, "n2") // only n2 is ever away for a deadtime
		if len(fenced) > 0 {
			t.Errorf("fenced: %v\n%s", fenced, faults)
		}
	}
}

// outage returns the faults by which a node is partitioned, is paused, sends nothing or receives nothing.
func outage(kind, node, nodes int) (faults []string) {
	if kind < 2 {
		return []string{fmt.Sprintf("%s n%d", []string{"isolate", "freeze"}[kind], node)}
	}
	for other := 1; other <= nodes; other++ {
		if other != node {
			faults = append(faults, fmt.Sprintf([]string{"cut n%d > n%d", "cut n%[2]d > n%[1]d"}[kind-2], node, other))
		}
	}
	return faults
}

// The outages of the DC and of other nodes overlap, or leave no time for a heartbeat between them.
func TestShortOutagesInARowFenceNobody(t *testing.T) {
	for seed := range uint64(40) {
		r := rand.New(rand.NewPCG(seed, 0))
		nodes := 3 + 2*r.IntN(2)
		faults, at := fmt.Sprint("nodes ", nodes), 60_000+r.IntN(500)
		for node := range 2 + r.IntN(2) {
			length := 5000 + r.IntN(1900)
			for _, fault := range outage(r.IntN(4), node+1, nodes) {
				faults += fmt.Sprintf("\nat %dms %s for %dms", at, fault, length)
			}
			at += length + 300 - r.IntN(600)
		}
		if fenced := fencedAt(t, faults); len(fenced) > 0 {
			t.Errorf("fenced: %v\n%s", fenced, faults)
		}
	}
}

// A short outage of the DC excuses a node only for as long as another member hears it.
func TestShortOutageOfTheDCDoesNotSpareALostNode(t *testing.T) {
	const alone = "nodes 3\nat 66s isolate n2 for 50s"
	usual, after := fencedAt(t, alone)["n2"], fencedAt(t, "nodes 3\nat 60s isolate n1 for 6s\nat 66s isolate n2 for 50s")["n2"]
	if usual == 0 || after == 0 || after > usual+3 {
		t.Errorf("n2 is fenced at %v s, and at %v s without the outage of the DC", after, usual)
	}
}
