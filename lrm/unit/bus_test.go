package unit

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// A stop connects to systemd many times, and would miss its deadline if each waited for the bus.
func TestHungBusIsWaitedForOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var d Driver
		hung := func(ctx context.Context, address string) (*bus, error) {
			if address == systemdSocket {
				return &bus{direct: true}, nil
			}
			<-ctx.Done()
			return nil, ctx.Err()
		}
		for range 2 {
			began := time.Now()
			for range 10 {
				if b, err := d.dialEither(t.Context(), hung); err != nil || !b.direct {
					t.Fatal(b, err)
				}
			}
			if waited := time.Since(began); waited != busPatience {
				t.Errorf("waited %v in virtual time, want %v", waited, busPatience)
			}
			time.Sleep(busAvoidance)
		}
	})
}
