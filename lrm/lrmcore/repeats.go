package lrmcore

import (
	"time"

	"github.com/quorate/quorate/lrm/counters"
)

// countRepeat counts a repeat that begins.
func countRepeat(r *counters.Repeats, t *task, now time.Time) {
	if t.due.IsZero() || !t.rec.reported {
		return // the first run of an operation
	}
	late := now.Sub(t.due)
	r.Runs++
	r.Late = max(r.Late, late)
	if late >= t.op.Interval {
		r.Missed++
	}
}

// Repeats returns the counters of recurring operations.
func (c *Core) Repeats() counters.Repeats {
	out := c.sched.repeats
	out.Active = len(c.sched.recurring)
	return out
}

// PauseRepeats lets no recurring operation repeat until each call has had its [Core.ResumeRepeats].
func (c *Core) PauseRepeats() { c.repeatsPaused++ }

// ResumeRepeats ends one [Core.PauseRepeats].
func (c *Core) ResumeRepeats() { c.repeatsPaused-- }

// Repeating reports whether a recurring operation is being executed.
func (c *Core) Repeating() bool {
	for _, l := range c.sched.lanes {
		if l.current != nil && l.current.rec != nil {
			return true
		}
	}
	return false
}
