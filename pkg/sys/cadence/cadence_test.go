package cadence

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestChecksShareTheirMoments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		time.Sleep(300 * time.Millisecond)
		slow := Next(2 * time.Second)
		time.Sleep(1100 * time.Millisecond)
		if a, b := <-Next(time.Second), <-slow; !a.Equal(b) || a.Sub(start) != 2*time.Second {
			t.Errorf("checks after %v and %v", a.Sub(start), b.Sub(start))
		}
		if d := Until(time.Second); d != time.Second {
			t.Errorf("right after a check, the next is due in %v", d)
		}
	})
}
