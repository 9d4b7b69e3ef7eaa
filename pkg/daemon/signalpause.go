package daemon

import (
	"context"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
)

// signalPause is how long after the request to stop no stop or demotion is launched. "systemctl kill"
// signals the processes of the unit until it finds no new one, and a killed stop gets its node fenced.
const signalPause = 100 * time.Millisecond

// pauseAfterSignal returns a function that holds an operation back for that time after the end of asked.
func pauseAfterSignal(asked context.Context) func(*lrmcore.Op) {
	passed := make(chan struct{})
	context.AfterFunc(asked, func() {
		time.Sleep(signalPause)
		close(passed)
	})
	return func(op *lrmcore.Op) {
		if asked.Err() != nil && (op.Name == "stop" || op.Name == "demote") {
			<-passed
		}
	}
}
