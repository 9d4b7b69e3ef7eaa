package controller

import (
	"testing"

	"github.com/quorate/quorate/pkg/lvs"
)

// The controller lies below the directors, so the prefix is written in both.
func TestReportPrefixIsTheDirectors(t *testing.T) {
	if directorPrefix != lvs.ReportPrefix {
		t.Errorf("directors report in %q, and the DC schedules for all but %q", lvs.ReportPrefix, directorPrefix)
	}
}
