package script

import (
	"slices"

	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// DatabaseGone reports whether force alone has released an instance of ocf:quorate:postgres, which consists of
// nothing but processes. On a busy node its stop may not get to run in the last second before the reset.
func (d *Driver) DatabaseGone(op *lrmcore.Op) bool {
	if op.Class != "ocf" || op.Provider != "quorate" || op.Type != "postgres" || op.Unreachable || op.KeepsProcesses() {
		return false
	}
	groups := d.CgroupOf(op.Resource).Children() // without any, its supervisor may run anywhere
	populated := slices.ContainsFunc(groups, func(g cgroup.Group) bool { return g.Operation() != "stop" && !g.Empty() })
	return len(groups) > 0 && !populated && noServerAmong(procfs.Stats())
}

// noServerAmong counts the servers of other databases too: one that was restarted by hand is in no cgroup of ours.
func noServerAmong(processes []procfs.Stat) bool {
	return len(processes) > 0 && !slices.ContainsFunc(processes, func(p procfs.Stat) bool {
		return (p.Name == "postgres" || p.Name == "postmaster") && p.State != "Z"
	})
}
