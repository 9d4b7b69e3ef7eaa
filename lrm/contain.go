package lrm

import (
	"cmp"
	"context"
	"fmt"
	"hash/fnv"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/lrm/core"
	"github.com/quorate/quorate/lrm/journal"
)

// Each resource has a cgroup, and each operation of its script runs in a group below that. What
// a start, promotion, demotion or migration leaves running stays in its group. What another operation
// leaves moves to leftGroup, so a group of a stop or a monitor means that this one is under way.
const leftGroup = "left"

// noSession keeps su and runuser in the cgroup: with this class, logind opens no session for them.
const noSession = "XDG_SESSION_CLASS=none"

// serviceTag identifies a resource of this node among all that share the kernel. Version 0.3.0 has named cgroups by it.
func (l *LRM) serviceTag(resource string) string {
	ns, _ := os.Readlink("/proc/self/ns/pid") // unreadable is as none
	h := fnv.New64a()
	fmt.Fprintln(h, ns, l.cfg.RunDir, resource)
	return strconv.FormatUint(h.Sum64(), 16)
}

// ownCgroups is where this process would make the cgroups of resources.
func (l *LRM) ownCgroups() cgroup.Group { return cgroup.Own().Resources(l.serviceTag("")) }

// cgroupOf returns the cgroup of a resource. Without a journal of its own, an executor uses that of the daemon.
func (l *LRM) cgroupOf(resource string) cgroup.Group {
	if l.journal.Kept() {
		return l.journal.Cgroups().Child(resource)
	}
	return cmp.Or(journal.RecordedCgroups(journal.File(l.cfg.RunDir)), l.ownCgroups()).Child(resource)
}

// CgroupOf returns the cgroup in which a manager with this configuration runs the script of a resource.
func CgroupOf(cfg Config, resource string) cgroup.Group { return bare(cfg).cgroupOf(resource) }

// InsideService reports whether this process descends from a service that an agent has started.
// The stop of that service would end it too.
func InsideService() bool { return cgroup.Own().InResource() }

// placement says where a script runs.
type placement struct {
	// The script gets a new group of this name below parent.
	parent cgroup.Group
	name   string
	// left, if not "", takes the processes that outlive the script.
	left cgroup.Group
}

// apart is the placement of a program that belongs to no resource.
func apart() placement {
	own := cgroup.Own()
	return placement{parent: own, name: "quorate-program", left: own}
}

// placementOf returns the placement of an operation. A check beside the cluster must not count as a part of the service.
func (l *LRM) placementOf(op *Op, call int) placement {
	if op.Name == "meta-data" || !l.journal.Kept() && !core.ChangesState(op) {
		return apart()
	}
	p := placement{parent: l.cgroupOf(op.Resource), name: cgroup.OperationName(op.Name, call)}
	if !core.ChangesState(op) || op.Name == "stop" {
		p.left = p.parent.Child(leftGroup)
	}
	return p
}

// isScriptService reports whether a resource may run as processes that its agent has launched.
func (l *LRM) isScriptService(op *Op) bool { return mayHaveProcesses(op) && l.unitOf(op) == "" }

// stopNeedsService are the OCF agents whose stop fails for a service that was killed. pgsqlms
// recovers a crashed server only by starting it, which a node without a lease must not do.
var stopNeedsService = []string{"pgsqlms"}

// scriptOutOfReach reports whether force could not release the running service of a script.
func (l *LRM) scriptOutOfReach(op *Op) bool {
	return op.KeepsProcesses() || op.Class == "ocf" && slices.Contains(stopNeedsService, op.Type) || l.cgroupOf(op.Resource).Empty()
}

// processesOf returns the live processes in the cgroup of a resource.
func (l *LRM) processesOf(resource string) []procStat { return processesIn(l.cgroupOf(resource)) }

// processesIn returns the live processes in a cgroup, the oldest first.
func processesIn(g cgroup.Group) (found []procStat) {
	for _, pid := range g.Processes() {
		if p, err := readStat(pid); err == nil && p.state != "Z" {
			found = append(found, p)
		}
	}
	slices.SortFunc(found, func(a, b procStat) int { return cmp.Or(cmp.Compare(a.startTime, b.startTime), a.pid-b.pid) })
	return found
}

// killCgroup kills the processes in the cgroup of a resource, and waits briefly until they are gone.
// It spares a running stop, whose success is a part of the proof.
func (l *LRM) killCgroup(ctx context.Context, op *Op) {
	if op.KeepsProcesses() {
		return
	}
	var killed []procStat
	for end := time.Now().Add(killWait); ctx.Err() == nil && time.Now().Before(end); time.Sleep(time.Millisecond) {
		groups := slices.DeleteFunc(l.cgroupOf(op.Resource).Children(), func(g cgroup.Group) bool { return g.Operation() == "stop" || g.Empty() })
		if len(groups) == 0 {
			break
		}
		first := killed == nil
		for _, g := range groups {
			if first {
				killed = append(killed, processesIn(g)...)
			}
			g.Kill()
		}
	}
	l.logKilled(op.Resource, killed)
	awaitReaped(killed)
}

// reapPause lets init reap a dead service, which an agent that looks at a pid file would take for running.
const reapPause = 100 * time.Millisecond

// watchCgroup has the monitors of a resource run as soon as its cgroup empties. They alone judge.
func (l *LRM) watchCgroup(resource string) {
	l.unwatchCgroup(resource)
	group := l.cgroupOf(resource)
	if l.gone == nil || group.Empty() {
		return
	}
	ctx, cancel := context.WithCancel(l.open)
	l.watches.Store(resource, cancel)
	go func() {
		if group.AwaitEmpty(ctx) != nil {
			return
		}
		time.Sleep(reapPause)
		l.post(func() {
			if ctx.Err() == nil {
				l.core.BringForward(time.Now(), func(op *Op) bool { return op.Resource == resource })
			}
		})
	}()
}

func (l *LRM) unwatchCgroup(resource string) {
	if cancel, ok := l.watches.LoadAndDelete(resource); ok {
		cancel.(context.CancelFunc)()
	}
}
