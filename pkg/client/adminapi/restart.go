package adminapi

import (
	"context"
	"time"

	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// stepTimeout bounds each wait for the cluster.
const stepTimeout = 3 * time.Minute

// Retry repeats a step while its error is one that passes, or any if again is nil.
func Retry(ctx context.Context, step func() error, again func(error) bool) error {
	for deadline := time.Now().Add(stepTimeout); ; {
		err := step()
		if err == nil || again != nil && !again(err) || time.Now().After(deadline) {
			return err
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// Caller sends a request to one member.
type Caller func(context.Context, Request) (*Reply, error)

// RestartMember restarts a member's daemon in place and waits until it has a lease again.
func RestartMember(ctx context.Context, node string, call Caller) error {
	var before, now *Reply
	inspect := func() (err error) {
		ctx, cancel := context.WithTimeout(ctx, time.Second) // a question to a restarting daemon is lost
		defer cancel()
		now, err = call(ctx, Request{Action: Inspect})
		if err == nil && (!now.Ready || before != nil && now.Started.Equal(before.Started)) {
			err = exitcode.Errorf(exitcode.Timeout, "%s did not restart and rejoin; see its log", node)
		}
		return err
	}
	if err := Retry(ctx, inspect, nil); err != nil {
		return err
	}
	before = now
	waiting, refused := context.WithCancelCause(ctx)
	defer refused(nil)
	go func() { // only a refusal is sure to be answered
		if _, err := call(waiting, Request{Action: Restart}); exitcode.Of(err) == exitcode.Config {
			refused(err)
		}
	}()
	return Retry(waiting, inspect, nil)
}
