package readiness

import (
	"strings"
	"testing"
)

func TestDiskStates(t *testing.T) {
	for _, c := range []struct {
		answer, stale string
		alone, ok     bool
	}{
		{"", "", false, false},
		{"UpToDate/UpToDate\n", "", false, true},
		{"UpToDate/Diskless\n", "", false, true},
		{"UpToDate/DUnknown\n", "", true, true},
		{"Outdated/DUnknown\n", "Outdated", true, true},
		{"UpToDate\n", "", true, true},
		{"UpToDate/DUnknown/UpToDate\n", "", false, true},
		{"Inconsistent/UpToDate\nUpToDate/UpToDate\n", "Inconsistent", false, true},
	} {
		if stale, alone, ok := parseDiskStates(c.answer); stale != c.stale || alone != c.alone || ok != c.ok {
			t.Errorf("%q: stale %q, alone %v, ok %v", c.answer, stale, alone, ok)
		}
	}
}

func FuzzDiskStates(f *testing.F) {
	f.Add("UpToDate/UpToDate\nInconsistent/DUnknown\n")
	f.Fuzz(func(t *testing.T, answer string) {
		if stale, alone, ok := parseDiskStates(answer); ok && !alone && stale == "" && !strings.Contains(answer, "UpToDate") {
			t.Errorf("%q counts as up to date", answer)
		}
	})
}
