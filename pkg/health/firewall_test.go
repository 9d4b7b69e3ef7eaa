package health

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/finding"
)

func TestActiveNodeAgainstStandby(t *testing.T) {
	shut := finding.Setup{Shut: []uint16{80}, Blocked: map[uint16]string{80: "the rule"}}
	unreachable := shut
	unreachable.Unreachable = true
	silent := finding.Setup{Unusable: map[string]finding.Obstacle{"app": {Cause: finding.BackendMissing, Text: "nothing listens"}}}
	for name, c := range map[string]struct {
		active, standby finding.Setup
		says            string
	}{
		"only the owner drops":   {shut, finding.Setup{Admitted: []uint16{80}}, "r runs on a, whose firewall drops its TCP port 80, which that of b lets in: the rule"},
		"closed on purpose":      {shut, finding.Setup{Admitted: []uint16{443}, Blocked: shut.Blocked}, ""},
		"an older standby":       {shut, finding.Setup{}, ""},
		"all ports everywhere":   {unreachable, finding.Setup{Blocked: shut.Blocked}, "no client reaches it"},
		"backend on the owner":   {finding.Setup{Usable: []string{"app"}}, silent, "b is not set up for r as a is: nothing listens"},
		"backend on neither one": {finding.Setup{}, silent, ""},
	} {
		in := scene{resources: primitive("r"), constraints: location("l", "r", "a", "100")}.input(t)
		c.active.Resource, c.active.Active, c.standby.Resource = "r", true, "r"
		in.Local.Observed.Readiness.Setups, in.Members[0].Observed.Readiness.Setups = []finding.Setup{c.active}, []finding.Setup{c.standby}
		got := ""
		for _, f := range assess(t, in).Findings {
			if f.Cause == finding.PortBlocked || f.Cause == finding.BackendMissing {
				got += f.Text
			}
		}
		if !strings.Contains(got, c.says) || c.says == "" && got != "" {
			t.Errorf("%s: got %q, want %q", name, got, c.says)
		}
	}
}
