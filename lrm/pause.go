package lrm

import (
	"context"
	"time"
)

// PauseMonitors lets no recurring operation repeat until resume is called, and waits for those under way
// or for the end of ctx. [LRM.Close] would kill them, and a killed monitor may leave a lock behind.
func (l *LRM) PauseMonitors(ctx context.Context) (resume func()) {
	l.post(l.core.PauseRepeats)
	for busy := true; l.ask(func() { busy = l.core.Repeating() }) && busy && ctx.Err() == nil; {
		time.Sleep(10 * time.Millisecond)
	}
	return func() { l.post(l.core.ResumeRepeats) }
}
