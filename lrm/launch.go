package lrm

import (
	"context"
	"time"
)

// mustLaunch reports whether an operation waits for an agent that cannot be executed now, as
// during its upgrade. The failure of such an operation would cost the node a reset or fencing.
// Under a deadline the stop sequence repeats it instead, and has the reason in time for a reset.
func mustLaunch(op *Op) bool { return op.Name == "stop" && !op.NeverRan && !op.Hurried }

// awaitScript looks for an operation's script until it is executable or most of the time is over.
func (l *LRM) awaitScript(ctx context.Context, op *Op) (file string, args []string, err error) {
	for end := mostOf(ctx); ; time.Sleep(busyPause) {
		if file, args, err = l.script(op); err == nil || ctx.Err() != nil || time.Now().After(end) {
			return file, args, err
		}
	}
}
