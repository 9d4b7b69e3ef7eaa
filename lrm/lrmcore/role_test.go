package lrmcore

import "testing"

func TestProbeAfterAKilledChangeOfRoleFails(t *testing.T) {
	for _, killed := range []string{"promote", "demote"} {
		for story, want := range map[string]int{"probe=0": FailedPromoted, "probe=8": FailedPromoted, "probe=0 probe=0": FailedPromoted,
			"probe=8 demote=0 probe=0": OK, "unmanaged=0": FailedPromoted, "cleanup unmanaged=0": OK} {
			var last Result
			c := New(4, func(r Result) { last = r })
			c.Inherit(Leftover{Op: act("a", killed), Active: true, Promoted: true, InFlight: true})
			if play(t, c, story); last.RC != want || c.Held()[0].Promoted != (want != OK) {
				t.Errorf("%s was killed, then %s: code %d, held %+v", killed, story, last.RC, c.Held())
			}
		}
	}
}

func TestKilledDemotionPromotesNothing(t *testing.T) {
	c := New(4, func(Result) {})
	c.Inherit(Leftover{Op: act("a", "demote"), Active: true, InFlight: true})
	if held := c.Held(); len(held) != 1 || held[0].Promoted {
		t.Errorf("held %+v, want it active and unpromoted", held)
	}
}

// A daemon that restarts in maintenance probes without anybody having asked.
func TestRestartForgetsNoStopThatIsOwed(t *testing.T) {
	for _, c := range []struct {
		before, after string
		want          int
	}{
		{"start=0", "unmanaged=7", ErrGeneric},
		{"start=0", "cleanup unmanaged=7", NotRunning},
		{"start=0", "cleanup unmanaged=0 unmanaged=7", ErrGeneric},
		{"start=0 promote=0", "unmanaged=7", FailedPromoted},
		{"start=0 promote=0 demote=T", "unmanaged=0", FailedPromoted},
		{"start=0 promote=0 demote=1", "probe=0", FailedPromoted},
		{"start=0 promote=T", "unmanaged=0", FailedPromoted},
		{"start=0 promote=0 demote=0", "unmanaged=0", OK},
	} {
		var last Result
		old, next := New(4, func(Result) {}), New(4, func(r Result) { last = r })
		play(t, old, c.before)
		next.Inherit(old.Held()[0])
		if play(t, next, c.after); last.RC != c.want || (len(next.Held()) == 0) != (c.want == NotRunning) {
			t.Errorf("%s, a restart, %s: code %d, held %+v", c.before, c.after, last.RC, next.Held())
		}
	}
}
