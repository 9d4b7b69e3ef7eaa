package e2e

import (
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/workload"
)

// misbehavingRows are services whose stop says more than it does. Each file adds those of its kind in an init function.
var misbehavingRows []agentRow

// misbehavingRelease is the release-timeout of the rows. The test waits that long for the guard.
const misbehavingRelease = "release-timeout=8s"

// TestMisbehavingServices asks one question of each row: does anything write after the release?
// All rows leave their first node in a planned move, and the second when its daemon dies. No node may reset.
func TestMisbehavingServices(t *testing.T) {
	if os.Getuid() != 0 || os.Getenv("QUORATE_LAB_USERNS") != "" {
		t.Skip("SKIPPED: systemd, containers and loop devices need root")
	}
	t.Parallel()
	rows := slices.DeleteFunc(slices.Clone(misbehavingRows), func(row agentRow) bool {
		i := slices.IndexFunc(row.needs, func(file string) bool { _, err := os.Stat(file); return err != nil })
		if i >= 0 {
			t.Logf("SKIPPED in part: %s needs %s", row.id, row.needs[i])
		}
		return i >= 0
	})
	c := newTableCluster(t, quickStop, rows)
	second, third := directors[1], directors[2]
	c.ok(holder, "cibadmin", "-C", "-o", "constraints", "-X", `<rsc_location id="next" rsc-pattern=".*" node="`+second+`" score="10000"/>`)

	var lifts []func()
	for _, s := range c.services {
		if s.hinder != nil {
			lifts = append(lifts, s.hinder())
		}
	}
	c.ok(holder, "crm_standby", "-N", holder, "-v", "on")
	for id := range c.services {
		c.servedBy(id, second)
	}
	for _, lift := range lifts {
		lift()
	}
	c.says(third, []string{"crmadmin", "-S", c.dc(directors...)}, "S_IDLE")

	c.systemd[second].signalDaemon(syscall.SIGKILL)
	for id := range c.services {
		c.servedBy(id, third)
	}
	time.Sleep(aftermath)

	if resets := c.rack.Resets(); len(resets) > 0 {
		t.Errorf("needless resets: %v", resets)
	}
	for _, row := range rows {
		for _, history := range c.services[row.id].writers {
			if runs := history(); writesAfterRelease(runs) {
				t.Errorf("%s (%s) was written after its release: %v", row.id, row.title, runs)
			}
		}
	}
	must(t, c.rack.Err())
}

// writesAfterRelease reports whether a node has written after one that comes later among the directors had begun to.
func writesAfterRelease(runs []workload.Run) bool {
	return slices.ContainsFunc(runs, func(old workload.Run) bool {
		return slices.ContainsFunc(runs, func(next workload.Run) bool {
			return slices.Index(directors, old.Node) < slices.Index(directors, next.Node) && old.Last.After(next.First)
		})
	})
}
