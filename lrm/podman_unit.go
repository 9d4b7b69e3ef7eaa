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

// noteContainers adds the containers whose conmon is in one of some units to [Op.Contained], and drops those that have ended.
func (b *bus) noteContainers(ctx context.Context, op *Op, units []string) error {
	conmons, err := b.conmonsIn(ctx, units...)
	if len(conmons) == 0 {
		return err
	}
	found := container(func(conmon int) bool { return slices.Contains(conmons, conmon) }).processes()
	var known []string
	for _, p := range append(topmost(found), topmost(op.contained())...) {
		known = append(known, p.identity())
		if id := containerID(&p); slices.Contains(op.Contained, id) {
			known = append(known, id)
		}
	}
	for _, conmon := range conmons {
		// Any user could name a process conmon, and so claim the container of another.
		if id, _ := watchedBy(conmon); id != "" && runsAsDaemonUser(conmon) {
			known = append(known, id)
		}
	}
	op.Contained = slices.Compact(slices.Sorted(slices.Values(known)))
	return nil
}

// runsAsDaemonUser reports whether the real user of a process is that of this one.
func runsAsDaemonUser(pid int) bool {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // it may have ended
	return strings.Contains(string(status), fmt.Sprintf("\nUid:\t%d\t", os.Getuid()))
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

// conmons selects those of the containers in [Op.Contained].
func (op *Op) conmons() container {
	return func(conmon int) bool {
		id, _ := watchedBy(conmon)
		return slices.Contains(op.Contained, id)
	}
}

// contained returns what still runs of [Op.Contained]. That includes conmon, which may restart its container.
func (op *Op) contained() []procStat {
	if len(op.Contained) == 0 {
		return nil
	}
	ids := map[string]string{mountNamespace(os.Getpid()): "", "": ""} // by mount namespace, because a table of mounts can be long
	all := family(0, func(p *procStat) bool {
		if slices.Contains(op.Contained, p.identity()) {
			return true
		} else if isConmon(p) {
			return op.conmons()(p.pid)
		}
		ns := mountNamespace(p.pid)
		id, known := ids[ns]
		if !known {
			if id = containerID(p); mountNamespace(p.pid) == ns { // otherwise it has ended, and tells nothing of the others
				ids[ns] = id
			}
		}
		return slices.Contains(op.Contained, id)
	})
	return slices.DeleteFunc(all, func(p procStat) bool { return p.state == "Z" })
}

// endContained ends the containers that the successful stop of a unit has left.
func (l *LRM) endContained(ctx context.Context, r *Result) {
	if len(r.Op.contained()) == 0 {
		return
	}
	watched := r.Op.conmons()
	if len(watched.awaitRestart(ctx)) > 0 {
		l.cfg.Logger.Warn(fmt.Sprintf("the unit of %s has stopped, but its container still runs: stopping that", r.Op.Resource))
		l.stopByPodman(ctx, &r.Op, watched)
		watched.awaitRestart(ctx)
	}
	if left := r.Op.contained(); len(left) > 0 {
		l.cfg.Logger.Warn(fmt.Sprintf("the unit of %s has stopped, but %s [%d] of its container still runs: ending that", r.Op.Resource, clean(left[0].name), left[0].pid))
		endProcesses(ctx, r, r.Op.contained, func() { kill(r.Op.contained()) })
	}
}
