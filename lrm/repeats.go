package lrm

import (
	"time"

	"github.com/quorate/quorate/lrm/counters"
)

// Repeats counts the repeated runs of recurring operations since the start.
type Repeats = counters.Repeats

// countRepeat counts a repeat that begins.
func countRepeat(r *Repeats, t *task, now time.Time) {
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
func (l *LRM) Repeats() (out Repeats) {
	l.ask(func() {
		out = l.core.sched.repeats
		out.Active = len(l.core.sched.recurring)
	})
	return out
}
