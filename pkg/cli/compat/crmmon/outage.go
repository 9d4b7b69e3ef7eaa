package crmmon

import (
	"cmp"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health"
)

// withOutages corrects the "CLUSTER OK" of a running cluster whose nodes are all online
// while a service is down.
func withOutages(line string, root *cib.Element, now time.Time) (string, bool) {
	report, err := health.Assess(health.Input{Root: root, Now: now})
	if err != nil || report.State != finding.Down {
		return line, true
	}
	var down []string
	for _, f := range report.Findings {
		if f.Level == finding.Down {
			down = append(down, "down: "+cmp.Or(f.Subject, f.Text))
		}
	}
	return "CLUSTER WARN: " + strings.Join(down, " "), false
}
