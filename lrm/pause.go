package lrm

import (
	"context"
	"time"
)

// PauseMonitors lets no recurring operation repeat until resume is called, and waits for those under way
// or for the end of ctx. [LRM.Close] would kill them, and a killed monitor may leave a lock behind.
func (l *LRM) PauseMonitors(ctx context.Context) (resume func()) {
	l.post(func() { l.core.repeatsPaused++ })
	for busy := true; l.ask(func() { busy = l.core.sched.repeating() }) && busy && ctx.Err() == nil; {
		time.Sleep(10 * time.Millisecond)
	}
	return func() { l.post(func() { l.core.repeatsPaused-- }) }
}

// repeating reports whether a recurring operation is being executed.
func (s *schedule) repeating() bool {
	for _, l := range s.lanes {
		if l.current != nil && l.current.rec != nil {
			return true
		}
	}
	return false
}
