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
	remedy := "remove the cause (an overloaded host, swapping, a snapshot, realtime off)"
	if advice := (8*pause + 100*time.Millisecond).Truncate(100 * time.Millisecond); advice <= 2*time.Minute {
		remedy += fmt.Sprintf(", or set deadtime to %dms", advice.Milliseconds())
	}
	found.Add(finding.Warning, "long-pause", node,
		fmt.Sprintf("%s did not run for %v, %s ago; at deadtime %v a pause of more than %v can stop its resources", node, pause.Round(100*time.Microsecond), Age(age), t.Deadtime, t.PauseLimit()), remedy)
	return found
}
