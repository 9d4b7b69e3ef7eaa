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
	if len(groups) == 0 || populated {
		return false
	}
	// The stop asks the program postgres about the installation, which starts no server. It may begin or end during the scan.
	ofStop := func() (pids []int) {
		for _, g := range groups {
			if g.Operation() == "stop" {
				pids = append(pids, g.Processes()...)
			}
		}
		return pids
	}
	before, processes, after := ofStop(), procfs.Stats(), ofStop()
	return noServerAmong(processes, slices.Concat(before, after))
}

// noServerAmong counts the servers of other databases too: one that was restarted by hand is in no cgroup of ours.
func noServerAmong(processes []procfs.Stat, ofStop []int) bool {
	return len(processes) > 0 && !slices.ContainsFunc(processes, func(p procfs.Stat) bool {
		return (p.Name == "postgres" || p.Name == "postmaster") && p.State != "Z" && !slices.Contains(ofStop, p.PID)
	})
}
