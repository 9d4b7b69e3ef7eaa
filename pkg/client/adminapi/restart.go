package adminapi

import (
	"context"
	"time"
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
