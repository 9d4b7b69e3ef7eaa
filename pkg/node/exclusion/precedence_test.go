package exclusion

import (
	"testing"
	"time"
)

func TestWhichReleaseTimeoutApplies(t *testing.T) {
	r, s := sampleRules(t, "10s"), Situation{Means: means}
	s.Release = time.Minute
	for option, web := range map[time.Duration]time.Duration{0: s.Release, 30 * time.Second: 30 * time.Second} {
		r.Release = option
		terms := r.Want(s, exclusive)
		for id, want := range map[string]time.Duration{"db": 10 * time.Second, "web": web} {
			if got := s.Timing.StopBound + terms.Hold(id, false); got != want {
				t.Errorf("with stonith-watchdog-timeout=%v, %s has %v, want %v", option, id, got, want)
			}
		}
	}
}
