package lrm

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/godbus/dbus/v5"

	"github.com/quorate/quorate/pkg/lazyre"
)

// A podman container belongs to the unit in which its conmon runs. It outlives that conmon, and a restart
// policy gives it new processes, so it is known both by its processes and by its ID.

// ownFile matches the line of a container's mountinfo for a file that podman makes for that container alone.
var ownFile = lazyre.Pattern{Expr: `(?m)^\S+ \S+ \S+ \S*/([0-9a-f]{64})/userdata/\S+ (?:/etc/hostname|(?:/var)?/run/\.containerenv) `}

var isContainerID = lazyre.Pattern{Expr: `^[0-9a-f]{64}$`}

// conmonsIn returns the conmon processes of some units.
func (b *bus) conmonsIn(ctx context.Context, units ...string) (conmons []int, err error) {
	for _, unit := range units {
		if !strings.HasSuffix(unit, ".service") {
			continue
		}
		pids, err := b.processes(ctx, unit)
		if e, ok := errors.AsType[dbus.Error](err); ok && e.Name == unknownMethod {
			return nil, nil // an old systemd cannot list the processes of a unit
		} else if err != nil {
			return nil, err
		}
		for _, pid := range pids {
			if p, err := readStat(pid); err == nil && isConmon(&p) {
				conmons = append(conmons, pid)
			}
		}
	}
	return conmons, nil
}

// noteContainers records the containers whose conmon is in one of some units, and drops those that have ended.
func (l *LRM) noteContainers(ctx context.Context, b *bus, op *Op, units []string) error {
	conmons, err := b.conmonsIn(ctx, units...)
	if len(conmons) == 0 {
		return err
	}
	before := l.containersOf(op)
	found := container(func(conmon int) bool { return slices.Contains(conmons, conmon) }).processes()
	var now unitContainers
	for _, p := range append(topmost(found), topmost(before.running())...) {
		now = append(now, p.identity())
		if id := containerID(&p); slices.Contains(before, id) {
			now = append(now, id)
		}
	}
	for _, conmon := range conmons {
		// Any user could name a process conmon, and so claim the container of another.
		if id, _ := watchedBy(conmon); isContainerID.Get().MatchString(id) && runsAsDaemonUser(conmon) {
			now = append(now, id)
		}
	}
	if err := l.recordContainers(op, before, now); err != nil {
		l.cfg.Logger.Warn(fmt.Sprintf("the container of %s may not be found: %v", op.Resource, err))
	}
	return nil
}

// runsAsDaemonUser reports whether the real user of a process is that of this one.
func runsAsDaemonUser(pid int) bool { return runsAs(pid, os.Getuid()) }

func runsAs(pid, uid int) bool {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // it may have ended
	return strings.Contains(string(status), fmt.Sprintf("\nUid:\t%d\t", uid))
}

// containerID returns the ID of the podman container that a process is in or is the conmon of, or "".
func containerID(p *procStat) string {
	if isConmon(p) {
		id, _ := watchedBy(p.pid)
		return id
	}
	mounts, _ := os.ReadFile(fmt.Sprintf("/proc/%d/mountinfo", p.pid)) // it may have ended
	if m := ownFile.Get().FindSubmatch(mounts); m != nil {
		return string(m[1])
	}
	return ""
}

// conmons selects their conmon processes.
func (known unitContainers) conmons() container {
	return func(conmon int) bool {
		id, _ := watchedBy(conmon)
		return slices.Contains(known, id)
	}
}

// running returns what still runs of them. That includes conmon, which may restart its container.
func (known unitContainers) running() []procStat {
	if len(known) == 0 {
		return nil
	}
	ids := map[string]string{mountNamespace(os.Getpid()): "", "": ""} // by mount namespace, because a table of mounts can be long
	all := family(0, func(p *procStat) bool {
		if slices.Contains(known, p.identity()) {
			return true
		} else if isConmon(p) {
			return known.conmons()(p.pid)
		}
		ns := mountNamespace(p.pid)
		id, seen := ids[ns]
		if !seen {
			if id = containerID(p); mountNamespace(p.pid) == ns { // otherwise it has ended, and tells nothing of the others
				ids[ns] = id
			}
		}
		return slices.Contains(known, id)
	})
	return slices.DeleteFunc(all, func(p procStat) bool { return p.state == "Z" })
}

// endContained ends the containers that the successful stop of a unit has left.
func (l *LRM) endContained(ctx context.Context, r *Result) {
	known := l.containersOf(&r.Op)
	if len(known.running()) == 0 {
		return
	}
	watched := known.conmons()
	if len(watched.awaitRestart(ctx)) > 0 {
		l.cfg.Logger.Warn(fmt.Sprintf("the unit of %s has stopped, but its container still runs: stopping that", r.Op.Resource))
		l.stopByPodman(ctx, &r.Op, watched)
		watched.awaitRestart(ctx)
	}
	if left := known.running(); len(left) > 0 {
		l.cfg.Logger.Warn(fmt.Sprintf("the unit of %s has stopped, but %s [%d] of its container still runs: ending that", r.Op.Resource, clean(left[0].name), left[0].pid))
		endProcesses(ctx, r, known.running, func() { kill(known.running()) })
	}
}
