package lrm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/godbus/dbus/v5"
)

// resolved returns the operation with the class that executes it here.
func (l *LRM) resolved(op *Op) *Op {
	real := *op
	l.resolve(&real)
	return &real
}

// unitOf returns the unit that runs a resource, or "".
func (l *LRM) unitOf(op *Op) string {
	if l.resolved(op).Class == "systemd" {
		return cmp.Or(op.Unit, unitName(op.Type))
	}
	return op.Unit
}

// findUnit sets [Op.Unit] if the resource is an init script that systemd is running as a unit.
// The unit must be seen at work: systemd also knows one for a script that bypasses it.
func (l *LRM) findUnit(ctx context.Context, op *Op) {
	if op.Class == "service" && l.resolved(op).Class == "systemd" { // an init script of that name may be installed later
		op.Unit = l.unitOf(op)
	}
	if op.Unit != "" {
		return
	}
	name := l.scriptUnit(op)
	if name == "" {
		return
	}
	_ = l.withSystemd(ctx, func(b *bus) error { // without systemd the script runs the service itself
		s, err := b.state(ctx, name)
		if err == nil && !s.stopped() {
			op.Unit, err = b.realName(ctx, name)
			op.Unit = cmp.Or(op.Unit, name)
		}
		return err
	})
}

// isMaskedScript reports whether the unit of an init script is masked. The script then
// succeeds at every action without doing anything, so only systemd can monitor and stop the service.
func (l *LRM) isMaskedScript(op *Op) bool {
	if _, err := os.Stat(l.cfg.SystemdDir); err != nil {
		return false
	}
	name := l.scriptUnit(op)
	return name != "" && slices.ContainsFunc([]string{"/etc/systemd/system", l.cfg.SystemdDir}, func(dir string) bool {
		target, _ := os.Readlink(filepath.Join(dir, name)) // no link is no mask
		return target == os.DevNull
	})
}

// lostItsUnit reports whether an init script would monitor or stop another unit than the one that
// it has started, because its name was an alias that has been removed or changed. If systemd
// does not say, the script is not trusted.
func (l *LRM) lostItsUnit(ctx context.Context, op *Op) bool {
	if op.Unit == "" || op.Name != "stop" && op.Name != "monitor" {
		return false
	}
	if name := l.scriptUnit(op); name != "" && name != op.Unit {
		now := ""
		err := l.withSystemd(ctx, func(b *bus) (err error) {
			now, err = b.realName(ctx, name)
			return err
		})
		return err != nil || now != op.Unit
	}
	return false
}

// processes returns the members of a unit's cgroup.
func (b *bus) processes(ctx context.Context, unit string) (pids []int, err error) {
	var list []struct {
		Group   string
		PID     uint32
		Command string
	}
	err = b.manager.CallWithContext(ctx, systemdManager+".GetUnitProcesses", 0, unit).Store(&list)
	if e, ok := errors.AsType[dbus.Error](err); ok && e.Name == noUnit {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("%w: processes of unit %s: %w", ErrSystemd, unit, err)
	}
	for _, p := range list {
		pids = append(pids, int(p.PID))
	}
	return pids, nil
}

// eachUnit calls f for the unit of a resource, its parts and its sessions until it fails.
func (l *LRM) eachUnit(ctx context.Context, op *Op, f func(b *bus, unit string) error) error {
	return l.withSystemd(ctx, func(b *bus) error {
		units, err := b.withParts(ctx, l.unitOf(op))
		if err == nil {
			units, err = l.withHandlers(ctx, b, units)
		}
		if err == nil {
			var sessions []string
			sessions, err = l.sessionsOf(ctx, b, op)
			units = append(units, sessions...)
		}
		for i := 0; err == nil && i < len(units); i++ {
			err = f(b, units[i])
		}
		return err
	})
}

// observeUnit reports whether a unit and its parts are stopped and empty. Processes that
// KillMode= leaves behind on purpose allow no conclusion.
func (l *LRM) observeUnit(ctx context.Context, op *Op) (seen Observation, how string) {
	if left := l.containersOf(op).running(); len(left) > 0 {
		return Present, "its container still runs: " + describe(left, op.hide)
	}
	seen = UnitEmpty
	err := l.eachUnit(ctx, op, func(b *bus, unit string) error {
		left, err := b.unstopped(ctx, unit)
		if err == nil && left == "" && slices.Contains(op.Wrappers, unit) {
			left, err = b.unstoppedWrapper(ctx, op)
		} else if err == nil && left == "" {
			var owed []unitCommand
			if owed, err = b.owedContainerStop(ctx, op, unit); len(owed) > 0 {
				left = fmt.Sprintf("unit %s has failed, and its container may still run", unit)
			}
		}
		if err != nil || left != "" {
			seen, how = Present, left
			return err
		}
		if by, err := b.firstActive(ctx, unit, nil, "UpheldBy"); err != nil || by != "" {
			seen, how = Present, fmt.Sprintf("systemd starts unit %s again while %s, which upholds it, is active", unit, by)
			return err
		}
		pids, err := b.processes(ctx, unit)
		if len(pids) > 0 && seen != Present {
			seen = Unobserved
		}
		return err
	})
	if err != nil && how == "" {
		return Unobserved, ""
	}
	return seen, how
}

// unstopped says what is left of a unit, or returns "".
func (b *bus) unstopped(ctx context.Context, unit string) (string, error) {
	if starts, err := b.willStart(ctx, unit); starts { // asked first, because the end of the job changes the state
		return fmt.Sprintf("unit %s has a job that starts it", unit), nil
	} else if err != nil && !errors.Is(err, ErrNotFound) {
		return "", err
	}
	s, err := b.state(ctx, unit)
	if errors.Is(err, ErrNotFound) {
		return "", nil
	} else if err != nil {
		return "", err
	}
	left := ""
	if s.stopped() {
		if left, err = b.survivors(ctx, unit); left == "" {
			return "", err
		}
	}
	return fmt.Sprintf("unit %s is %s (%s)%s", unit, s.active, s.sub, left), nil
}

// forcibleUnits is how many units force can be counted on to end and examine in its second.
const forcibleUnits = 20

// canForceUnit reports whether there is anything in a unit for force to kill, and time to do so. Other units
// than services are settings of the kernel.
func (l *LRM) canForceUnit(ctx context.Context, op *Op) (found bool, err error) {
	units, docker := 0, false
	err = l.eachUnit(ctx, op, func(b *bus, unit string) error {
		pids, err := b.processes(ctx, unit)
		found, units, docker = found || len(pids) > 0, units+1, docker || b.usesDocker(ctx, unit)
		return err
	})
	return ctx.Err() == nil && !docker && units <= forcibleUnits && (found || !strings.HasSuffix(l.unitOf(op), ".service")), err
}

// killUnit tells systemd to stop a unit, and kills its processes except a running ExecStop=.
// That may be all that can end a container, or undo what a oneshot service did.
func (l *LRM) killUnit(ctx context.Context, op *Op) {
	ctx, cancel := context.WithTimeout(ctx, killWait)
	defer cancel()
	defer func() { kill(l.containersOf(op).running()) }() // after their conmon, which would apply a restart policy
	var stop []procStat                                   // of all units, because su takes a command into a session
	err := l.eachUnit(ctx, op, func(b *bus, unit string) error {
		if unloaded, err := b.unloadedWrapper(ctx, op); !isSession(unit) && unloaded == "" && err == nil { // the stop of a session would end a stop command in it
			b.killReload(ctx, unit)
			// Without this job, Restart= would bring the service back.
			// Where it is refused, as under RefuseManualStop=, the kill is all there is.
			b.manager.CallWithContext(ctx, systemdManager+".StopUnit", 0, unit, "replace")
			// It must not wait for the slow stop of a unit that is only ordered after this one.
			b.manager.CallWithContext(ctx, systemdManager+".StopUnit", 0, unit, "ignore-dependencies")
		}
		if isMountUnit(unit) {
			l.unmountUnit(ctx, b, op, unit)
		}
		_ = l.noteContainers(ctx, b, op, []string{unit}) // the list of processes below reports a bus that fails
		isService := strings.HasSuffix(unit, ".service")
		if !isService && !strings.HasSuffix(unit, ".scope") {
			return nil
		}
		pids, err := b.processes(ctx, unit)
		if err != nil || len(pids) == 0 {
			return err
		}
		// Asked after the list, so that a stop command in the list is known.
		all, err := b.properties(ctx, unit, systemdName+".Service", "ControlPID")
		if err != nil && isService { // a scope has no commands
			return err
		}
		control, _ := all["ControlPID"].Value().(uint32)
		if s, err := b.state(ctx, unit); err == nil && (s.sub == "stop" || s.sub == "stop-post") {
			stop = append(stop, family(0, func(p *procStat) bool { return p.pid == int(control) })...)
		}
		var found []procStat
		for _, pid := range pids {
			if p, err := readStat(pid); err == nil && !slices.ContainsFunc(stop, p.same) {
				found = append(found, p)
			}
		}
		l.killFound(op.Resource, found)
		return nil
	})
	if err != nil {
		l.cfg.Logger.Warn(fmt.Sprintf("killing the unit %s: %v", l.unitOf(op), err))
	}
}
