package proc

import (
	"testing"

	"github.com/quorate/quorate/lrm/cgroup"
)

// needCgroups skips a test where no cgroup can be made.
func needCgroups(t *testing.T) {
	t.Helper()
	g, err := cgroup.Own().Create("quorate-test")
	if err != nil {
		t.Skipf("SKIPPED: no cgroup v2 can be made here: %v", err)
	}
	g.Remove()
}
