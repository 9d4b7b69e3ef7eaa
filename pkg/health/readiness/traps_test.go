package readiness

import (
	"testing"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/finding"
)

func TestFaultsThatTrapAStart(t *testing.T) {
	for _, tc := range []struct {
		class, agent string
		cause        finding.Cause
		traps        bool
	}{
		{"lsb", "redis-server", finding.FileMissing, true},
		{"lsb", "redis-server", finding.AgentMissing, false},
		{"ocf", "apache", finding.ConfigTest, true},
		{"ocf", "apache", finding.ProgramMissing, false},
		{"ocf", "nginx", finding.ConfigTest, false},
	} {
		op := lrmcore.Op{Class: tc.class, Type: tc.agent}
		c := check{resource: &resource{op: op}, real: op, script: tc.agent}
		if c.traps(tc.cause) != tc.traps {
			t.Errorf("%+v does not hold", tc)
		}
	}
}
