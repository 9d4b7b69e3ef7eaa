package labcluster

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// The users of a cluster test the paths that succeed; these are the ways in which a wait fails.
func TestUntilFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, begun := Wait{Patience: time.Minute, Every: time.Second}, time.Now()
		never := func() (bool, string) { return false, "one member" }
		err := w.Until(t.Context(), "quorum", never)
		if err == nil || !strings.Contains(err.Error(), "one member") || time.Since(begun) < w.Patience {
			t.Errorf("after %v: %v", time.Since(begun), err)
		}

		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		if err := w.Until(ctx, "quorum", never); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("with a context that ends: %v", err)
		}

		fallen := errors.New("a daemon has ended")
		w.Abort = func() error { return fallen }
		if err := w.Until(t.Context(), "quorum", never); !errors.Is(err, fallen) {
			t.Errorf("with a reason to abort: %v", err)
		}
	})
}

func TestOnlyCostlyLooksBecomeRarer(t *testing.T) {
	for cost, want := range map[time.Duration]time.Duration{0: 60 * time.Millisecond, 30 * time.Millisecond: 400 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			w := Wait{Patience: time.Minute, Every: 60 * time.Millisecond, Slowest: 400 * time.Millisecond}
			looks, last, pause := 0, time.Now(), time.Duration(0)
			err := w.Until(t.Context(), "30 looks", func() (bool, string) {
				pause = time.Since(last)
				time.Sleep(cost)
				looks, last = looks+1, time.Now()
				return looks == 30, ""
			})
			if err != nil || pause != want {
				t.Errorf("looks of %v: a pause of %v, want %v (%v)", cost, pause, want, err)
			}
		})
	}
}
