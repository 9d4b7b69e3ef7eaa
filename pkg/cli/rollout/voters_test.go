package rollout

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

func TestSilentArbiterIsNotOutdated(t *testing.T) {
	const waited = 4500 * time.Millisecond
	for silence, outdated := range map[time.Duration]bool{time.Second: true, waited: false, -1: false} {
		c := Cluster{Status: &client.Status{Peers: []ccm.PeerStatus{{Name: "w", Status: "active", Links: []ccm.LinkStatus{{Silence: silence}}}}}}
		if err := c.ignoresQuestions("w", waited); outdated != (err == nil) || !outdated && exitcode.Of(err) != exitcode.Timeout {
			t.Errorf("silent for %v: %v", silence, err)
		}
	}
}

func TestWarnOfAbsent(t *testing.T) {
	for _, c := range []struct{ voters, running, missing string }{{"a b w", "a b", "w"}, {"a b w", "a b w", ""}, {"a b c d e", "a b c d", ""}} {
		var out strings.Builder
		s := new(client.Status)
		for name := range strings.FieldsSeq(c.voters) {
			s.Electorate = append(s.Electorate, agree.Elector{Name: name, Votes: agree.DefaultWeight, Arbiter: name == "w"})
			if slices.Contains(strings.Fields(c.running), name) {
				s.Peers = append(s.Peers, ccm.PeerStatus{Name: name, Status: "active"})
			}
		}
		(&Cluster{Env: &cli.Env{Stderr: &out}, Status: s}).WarnOfAbsent()
		if got := out.String(); (got == "") != (c.missing == "") || got != "" && !strings.Contains(got, "votes of "+c.missing+" are missing") {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
