package lrmcore

import (
	"slices"
	"time"
)

// mayAwait reports whether the stop of a file system can still wait. It keeps half of the time until
// force for itself and for what stops after it.
func (s *sequence) mayAwait(mount string, now time.Time) bool {
	it := s.item(mount)
	return it == nil || !s.urgent || it.Force.IsZero() || now.Before(it.share(1, 2))
}

// Delay notes that an execution waits for others. Then it holds no slot, and its timeout has not begun.
// It returns the other resources that do not wait too, and whose stop, or a step towards it, is queued or under way.
// inTime is false once it may wait no longer.
func (c *Core) Delay(e *Execution, now time.Time) (stopping []string, inTime bool) {
	t := e.task
	if t.delayed = true; !t.began.IsZero() {
		c.sched.free(t)
		t.began = now
	}
	stops := func(t *task) bool {
		return t != nil && slices.Contains([]string{"stop", "demote", "notify", "migrate_to"}, t.op.Name)
	}
	for name, lane := range c.sched.lanes {
		waiting := lane.current != nil && lane.current.delayed
		if name != t.op.Resource && !waiting && (stops(lane.current) || slices.ContainsFunc(lane.queue, stops)) {
			stopping = append(stopping, name)
		}
	}
	return stopping, c.seq.mayAwait(t.op.Resource, now)
}

// EndDelay ends what [Core.Delay] has begun.
func (c *Core) EndDelay(e *Execution) { e.task.delayed = false }
