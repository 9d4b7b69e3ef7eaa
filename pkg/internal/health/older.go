package health

import (
	"strings"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/internal/finding"
)

// Older daemons send sentences without causes, and drop the causes from the statuses of
// other members that they pass on. Only this file reads those sentences. The words are
// the released ones: they do not follow a rewording.

// causeOf returns the cause of a view, "" if it is unknown.
func causeOf(v ccm.View) agree.Cause {
	if v.Cause == "" && !v.Quorum && strings.HasSuffix(v.Reason, "takes it back") {
		return agree.CauseRemoved
	}
	return v.Cause
}

// findingsOf returns what a daemon reports.
func findingsOf(st *client.Status) (out Findings) {
	if len(st.Findings) > 0 {
		return st.Findings
	}
	for _, text := range st.Problems {
		f := Finding{Level: Degraded, Code: finding.Problem, Subject: st.Node, Text: text}
		switch mistake, config := strings.CutPrefix(text, "configuration: "); {
		case config:
			f.Cause, f.Text = finding.Config, mistake
		case strings.HasPrefix(text, "exclusion "):
			f.Cause = finding.Exclusion
		case strings.HasPrefix(text, "ha.cf of "):
			f.Cause = finding.HaCfDiffers
		}
		out = append(out, f)
	}
	return out
}
