package health

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/finding"
)

// LongPause returns a finding if a pause of a node, measured age ago, is too long for the timers.
func LongPause(node string, t agree.Timing, pause, age time.Duration) (found finding.List) {
	if pause <= t.PauseLimit() {
		return nil
	}
	// The limit is a quarter of deadtime at the least. The advice leaves room for twice the pause.
	kind, advice := finding.LongPause, (8*pause + 100*time.Millisecond).Truncate(100*time.Millisecond)
	if advice > 2*time.Minute {
		kind = finding.PauseBeyondTimers
	}
	found.Add(kind, node, pause.Round(100*time.Microsecond).String(), Age(age), t.Deadtime.String(), t.PauseLimit().String(), fmt.Sprintf("%dms", advice.Milliseconds()))
	return found
}
