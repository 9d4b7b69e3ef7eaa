package script

import (
	"testing"

	"github.com/quorate/quorate/pkg/sys/procfs"
)

func TestAnyServerSpoilsTheProof(t *testing.T) {
	first := procfs.Stat{Name: "systemd", State: "S"}
	for name, c := range map[string]struct {
		processes []procfs.Stat
		gone      bool
	}{
		"none":            {[]procfs.Stat{first}, true},
		"a zombie":        {[]procfs.Stat{first, {Name: "postgres", State: "Z"}}, true},
		"one that writes": {[]procfs.Stat{first, {Name: "postgres", State: "D"}}, false},
		"one of the stop": {[]procfs.Stat{first, {PID: 7, Name: "postgres", State: "R"}}, true},
		"no list":         {nil, false},
	} {
		if got := noServerAmong(c.processes, []int{7}); got != c.gone {
			t.Errorf("%s: %v", name, got)
		}
	}
}
