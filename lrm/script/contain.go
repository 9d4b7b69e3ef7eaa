package script

import (
	"cmp"
	"context"
	"fmt"
	"hash/fnv"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/lrm/journal"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// Each resource has a cgroup, and each operation of its script runs in a group below that. What
// a start, promotion, demotion or migration leaves running stays in its group. What another operation
// leaves moves to leftGroup, so a group of a stop or a monitor means that this one is under way.
const leftGroup = "left"

// NoSession keeps su and runuser in the cgroup: with this class, logind opens no session for them.
const NoSession = "XDG_SESSION_CLASS=none"

// ServiceTag identifies a resource of this node among all that share the kernel. Version 0.3.0 has named cgroups by it.
func ServiceTag(runDir, resource string) string {
	ns, _ := os.Readlink("/proc/self/ns/pid") // unreadable is as none
	h := fnv.New64a()
	fmt.Fprintln(h, ns, runDir, resource)
	return strconv.FormatUint(h.Sum64(), 16)
}

// OwnCgroups is where this process would make the cgroups of resources.
func OwnCgroups(runDir string) cgroup.Group { return cgroup.Own().Resources(ServiceTag(runDir, "")) }

// CgroupOf returns the cgroup of a resource. Without a journal of its own, an executor uses that of the daemon.
func (d *Driver) CgroupOf(resource string) cgroup.Group {
	if d.Journal.Kept() {
		return d.Journal.Cgroups().Child(resource)
	}
	return cmp.Or(journal.RecordedCgroups(journal.File(d.RunDir)), OwnCgroups(d.RunDir)).Child(resource)
}

// placementOf returns the placement of an operation. A check beside the cluster must not count as a part of the service.
func (d *Driver) placementOf(op *lrmcore.Op, call int) proc.Placement {
	if op.Name == "meta-data" || !d.Journal.Kept() && !lrmcore.ChangesState(op) {
		return proc.Apart()
	}
	p := proc.Placement{Parent: d.CgroupOf(op.Resource), Name: cgroup.OperationName(op.Name, call)}
	if !lrmcore.ChangesState(op) || op.Name == "stop" {
		p.Left = p.Parent.Child(leftGroup)
	}
	return p
}

// IsService reports whether a resource may run as processes that its agent has launched.
func (d *Driver) IsService(op *lrmcore.Op) bool {
	return MayHaveProcesses(op) && op.Unit == "" && d.Resolved(op).Class != "systemd"
}

// stopNeedsService are the OCF agents whose stop fails for a service that was killed. pgsqlms
// recovers a crashed server only by starting it, which a node without a lease must not do.
var stopNeedsService = []string{"pgsqlms"}

// OutOfReach reports whether force could not release the running service of a script.
func (d *Driver) OutOfReach(op *lrmcore.Op) bool {
	return op.KeepsProcesses() || op.Class == "ocf" && slices.Contains(stopNeedsService, op.Type) || d.CgroupOf(op.Resource).Empty()
}

// ProcessesOf returns the live processes in the cgroup of a resource.
func (d *Driver) ProcessesOf(resource string) []procfs.Stat {
	return proc.ProcessesIn(d.CgroupOf(resource))
}

// Force kills the processes in the cgroup of a resource, and waits briefly until they are gone.
// It spares a running stop, whose success is a part of the proof.
func (d *Driver) Force(ctx context.Context, op *lrmcore.Op) {
	if op.KeepsProcesses() {
		return
	}
	var killed []procfs.Stat
	for end := time.Now().Add(proc.KillWait); ctx.Err() == nil && time.Now().Before(end); time.Sleep(time.Millisecond) {
		groups := slices.DeleteFunc(d.CgroupOf(op.Resource).Children(), func(g cgroup.Group) bool { return g.Operation() == "stop" || g.Empty() })
		if len(groups) == 0 {
			break
		}
		first := killed == nil
		for _, g := range groups {
			if first {
				killed = append(killed, proc.ProcessesIn(g)...)
			}
			g.Kill()
		}
	}
	proc.LogKilled(d.Logger, op.Resource, killed)
	proc.AwaitReaped(killed)
}

// withProcesses are the built-in agents, and the scripts of the same names, that start a
// daemon. The others only change settings of the kernel or files.
var withProcesses = []string{"anything", "apache", "httpd", "ldirectord", "mon", "mysql", "postgres"}

// MayHaveProcesses reports whether an agent may start a daemon.
func MayHaveProcesses(op *lrmcore.Op) bool {
	_, builtin := agents.Lookup("ocf", "quorate", op.Type)
	return op.Class != "stonith" && op.Provider != "pacemaker" && (!builtin || op.Class == "systemd" || slices.Contains(withProcesses, op.Type))
}
