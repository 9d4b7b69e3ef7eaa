package script

import (
	"context"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
)

// MustLaunch reports whether an operation waits for an agent that cannot be executed now, as
// during its upgrade. The failure of such an operation would cost the node a reset or fencing.
// Under a deadline the stop sequence repeats it instead, and has the reason in time for a reset.
func MustLaunch(op *lrmcore.Op) bool { return op.Name == "stop" && !op.NeverRan && !op.Hurried }

// Await looks for an operation's script until it is executable or most of the time is over.
func (d *Driver) Await(ctx context.Context, op *lrmcore.Op) (file string, args []string, err error) {
	for end := proc.MostOf(ctx); ; time.Sleep(proc.BusyPause) {
		if file, args, err = d.Find(op); err == nil || ctx.Err() != nil || time.Now().After(end) {
			return file, args, err
		}
	}
}
