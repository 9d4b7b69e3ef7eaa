package lrm

import "testing"

func TestProbeAfterAKilledChangeOfRoleFails(t *testing.T) {
	for _, killed := range []string{"promote", "demote"} {
		for story, want := range map[string]int{"probe=0": FailedPromoted, "probe=8": FailedPromoted, "probe=0 probe=0": FailedPromoted,
			"probe=8 demote=0 probe=0": OK, "unmanaged=0": OK} {
			var last Result
			c := NewCore(4, func(r Result) { last = r })
			c.Inherit(Leftover{Op: act("a", killed), Active: true, Promoted: true, InFlight: true})
			if play(t, c, story); last.RC != want || c.Held()[0].Promoted != (want != OK) {
				t.Errorf("%s was killed, then %s: code %d, held %+v", killed, story, last.RC, c.Held())
			}
		}
	}
}
