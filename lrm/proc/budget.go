package proc

import (
	"context"
	"errors"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
)

// ObservePause is the time between two observations of a resource that is still present.
const ObservePause = 20 * time.Millisecond

// MostOf is when nine tenths of the time that a stop has left are over.
func MostOf(ctx context.Context) time.Time {
	if deadline, ok := ctx.Deadline(); ok {
		return deadline.Add(-time.Until(deadline) / 10)
	}
	return time.Now().Add(lrmcore.LeastStopTimeout)
}

// SettlePause is the time between two looks at a unit that is on its way.
const SettlePause = 100 * time.Millisecond

// Pause waits for some time, or until ctx ends.
func Pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}

// KillTime is when a stop kills what has not ended. It leaves time for the proof.
func KillTime(ctx context.Context) time.Time {
	end := MostOf(ctx)
	if deadline, ok := ctx.Deadline(); ok && deadline.Sub(end) < time.Second {
		return deadline.Add(-min(time.Second, time.Until(deadline)*3/4))
	}
	return end
}

// proofTime is by how much the proof that killed processes are gone may exceed the timeout of a stop.
// The kill is late by design, so a busy machine would otherwise be fenced for it. No deadline moves by this.
const proofTime = 5 * time.Second

// WithProofTime returns a context that is cancelled with that of a stop, but expires later.
func WithProofTime(stop context.Context) (context.Context, context.CancelFunc) {
	deadline, ok := stop.Deadline()
	if !ok {
		return context.WithCancel(stop)
	}
	ctx, cancel := context.WithDeadline(context.WithoutCancel(stop), deadline.Add(proofTime))
	context.AfterFunc(stop, func() {
		if errors.Is(stop.Err(), context.Canceled) {
			cancel()
		}
	})
	return ctx, cancel
}

// Attempt runs an unmount, which may hang on stalled storage. The observation that follows shows a failure.
func Attempt(ctx context.Context, unmount func() error) {
	done := make(chan error, 1)
	go func() { done <- unmount() }()
	select {
	case <-done:
	case <-ctx.Done():
	}
}
