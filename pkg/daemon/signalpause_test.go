package daemon

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
)

func TestOnlyStopsRightAfterTheSignalWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		asked, signal := context.WithCancel(context.Background())
		pause := pauseAfterSignal(asked)
		waits := func(when, op string, want time.Duration) {
			began := time.Now()
			pause(&lrmcore.Op{Name: op})
			if got := time.Since(began); got != want {
				t.Errorf("%s, a %s waits %v, want %v", when, op, got, want)
			}
		}
		waits("before the signal", "stop", 0)
		signal()
		waits("after the signal", "start", 0)
		waits("after the signal", "stop", signalPause)
		waits("later", "stop", 0)
	})
}
