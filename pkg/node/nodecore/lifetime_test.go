package nodecore

import (
	"testing"
	"time"
)

// A peer waits for EvidenceLifetime after a confirmation, and does not know this node's deadtime.
func TestOnlyAnActiveNodeKeepsEvidenceForItsDeadtime(t *testing.T) {
	for _, c := range []struct {
		pause, deadtime time.Duration
		active, lasts   bool
	}{
		{EvidenceLifetime, time.Second, false, true},
		{EvidenceLifetime, time.Second, true, true},
		{EvidenceLifetime + 1, time.Minute, false, false},
		{time.Minute, time.Minute, true, true},
		{time.Minute + 1, time.Minute, true, false},
		{-1, time.Minute, true, false},
	} {
		if got := EvidenceLasts(c.pause, c.deadtime, c.active); got != c.lasts {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
