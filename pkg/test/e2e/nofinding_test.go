package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"time"

	"github.com/quorate/quorate/pkg/finding"
)

// noFinding waits until neither doctor nor the status of any node has a finding. With
// QUORATE_LONG=1 that must then stay so for ten minutes.
func (c *cluster) noFinding() {
	c.t.Helper()
	clean := func(node, command string) (bool, string) {
		r := c.run(node, "quorate", command, "--json")
		var report struct {
			State    finding.Level
			Findings finding.List
		}
		err := json.Unmarshal([]byte(r.out), &report)
		return err == nil && report.State == finding.Healthy && len(report.Findings) == 0, fmt.Sprintf("%s on %s: %q %+v %s", command, node, report.State, report.Findings, r.err)
	}
	all := func() (ok bool, seen string) {
		for _, node := range c.members() {
			if ok, seen = clean(node, "status"); !ok {
				return ok, seen
			}
		}
		return clean(c.members()[0], "doctor")
	}
	c.until("no finding", all)
	if os.Getenv("QUORATE_LONG") == "" {
		return
	}
	for round := range 60 {
		time.Sleep(10 * time.Second)
		// These rounds leave the doctor out, so that they see what the regular checks have found.
		if ok, seen := clean(c.members()[round%len(c.members())], "status"); !ok {
			c.t.Fatalf("a finding after %d s: %s", 10*(round+1), seen)
		}
	}
	if ok, seen := all(); !ok {
		c.t.Fatalf("a finding after ten minutes: %s", seen)
	}
}
