package sim

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// The check "needless" fails a run in which a stall costs a stop, a reset or a fencing.
func TestStalledDisksStopNothing(t *testing.T) {
	for _, fencing := range []string{"off", "device"} {
		for _, stalled := range []string{"n1", "n2", "n3", "n1 n2", "n1 n2 n3"} {
			script := "steady\nservices fencing " + fencing + " policy stop release-timeout 60s\n"
			for node := range strings.FieldsSeq(stalled) {
				script += fmt.Sprintf("at 60s disk %s stalled for 3m\n", node)
			}
			play(t, script+"at 61s edit n2\nat 100s edit n3\nat 230s expect whole\nat 230s expect db somewhere\nsettle at 5m", 1)
		}
	}
}

func TestWhatAStallDelays(t *testing.T) {
	const all = "at 60s disk n1 stalled for 3m\nat 60s disk n2 stalled for 3m\nat 60s disk n3 stalled for 3m\n"
	for _, row := range []struct {
		name  string
		nodes int
		steps string
	}{
		{"a move waits for a quorum of disks", 3, all + "at 61s standby n1\nat 230s expect db on n1\nat 290s expect db on n2"},
		{"a move does not wait for the disk of the DC", 3, "at 59s expect dc n1\nat 60s disk n1 stalled for 3m\nat 61s standby n1\nat 100s expect db on n2"},
		{"a new view waits, and leases go on", 3, all + "at 70s crash n3\nat 230s expect db on n1\nat 290s expect quorum n1"},
		{"a quorum of other disks forms a view", 5, "at 60s disk n2 stalled\nat 61s edit n1\nat 70s crash n1\nat 230s expect db somewhere\nat 230s expect quorum n3"},
	} {
		t.Run(row.name, func(t *testing.T) {
			play(t, fmt.Sprintf("nodes %d\nsteady\nservices fencing off policy stop release-timeout 60s\n%s\nend at 5m", row.nodes, row.steps), 1)
		})
	}
}

func TestRandomStallsAndEdits(t *testing.T) {
	for seed := range uint64(6) {
		sc := NewScenario(2+int(seed%3), 15*time.Minute)
		if err := Generate(sc, seed, 30*time.Second, []string{"stalldisk", "edits", "standby"}); err != nil {
			t.Fatal(err)
		}
		play(t, sc.String(), seed)
	}
}
