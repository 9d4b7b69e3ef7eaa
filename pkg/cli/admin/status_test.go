package admin

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/lvs"
)

func TestStatusFitsOneScreen(t *testing.T) {
	r := &health.Report{State: finding.Down, Node: "a", Directors: []lvs.Report{{}}}
	for i := range 500 {
		r.Resources = append(r.Resources, health.Resource{ID: fmt.Sprint("r", i), State: health.Running})
		r.Findings.Add(finding.DaemonDown, fmt.Sprint("\x1b[2J\n", i))
	}
	r.Resources[499].State = health.Failed
	var out strings.Builder
	printStatus(&out, r, false, time.Now())
	if text := out.String(); strings.Count(text, "\n") > 24 || !strings.Contains(text, "r499") || strings.Contains(text, "\x1b") {
		t.Errorf("want at most 24 lines, the failed resource and no escape:\n%s", text)
	}
}

func TestNoResourcesNeedsQuorum(t *testing.T) {
	for _, quorum := range []bool{false, true} {
		var out strings.Builder
		printStatus(&out, &health.Report{Node: "a", Quorum: quorum}, false, time.Time{})
		if strings.Contains(out.String(), "No resources yet") != quorum {
			t.Errorf("with quorum %v:\n%s", quorum, &out)
		}
	}
}
