package lrm

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// hasExecStop reports whether a unit is a service with a stop command.
func (b *bus) hasExecStop(ctx context.Context, unit string) (bool, error) {
	if !strings.HasSuffix(unit, ".service") {
		return false, nil
	}
	all, err := b.properties(ctx, unit, systemdName+".Service", "ExecStop")
	commands, _ := all["ExecStop"].Value().([][]any) // how the bus library hands over an array of structures
	return len(commands) > 0, err
}

// isWrapper reports whether a unit is active without a process, also in its parts, and has a stop
// command. What it has started, such as a container, runs elsewhere, so its empty cgroup proves nothing.
func (b *bus) isWrapper(ctx context.Context, unit string) (bool, error) {
	if has, err := b.hasExecStop(ctx, unit); !has {
		return false, err
	}
	if s, err := b.state(ctx, unit); err != nil || !s.running() {
		return false, err
	}
	parts, err := b.withParts(ctx, unit)
	for _, part := range parts {
		if pids, err := b.processes(ctx, part); err != nil || len(pids) > 0 {
			return false, err
		}
	}
	return err == nil, err
}

// noteWrappers sets [Op.Wrappers]. A service in a known login session is none: force ends that.
func (l *LRM) noteWrappers(ctx context.Context, op *Op) {
	var found []string
	inSession := false
	err := l.eachUnit(ctx, op, func(b *bus, unit string) error {
		inSession = inSession || isSession(unit)
		is, err := b.isWrapper(ctx, unit)
		if is {
			found = append(found, unit)
		}
		return err
	})
	if err != nil { // what is unknown cannot be counted on
		found = append(found, l.unitOf(op))
	}
	if !inSession || op.Unreachable {
		op.Wrappers = found
	}
}

// mayHaveMissedStop reports whether a unit with a stop command has failed. The job of a stop is "done"
// also if that command has failed, was killed or was skipped.
func (b *bus) mayHaveMissedStop(ctx context.Context, unit string) (bool, error) {
	s, err := b.state(ctx, unit)
	if errors.Is(err, ErrNotFound) {
		return false, nil
	} else if err != nil || s.active != "failed" {
		return false, err
	}
	return b.hasExecStop(ctx, unit)
}

// unstoppedWrapper describes a wrapper whose stop command has not succeeded, or returns "". It sets [Op.WrapperFailed].
func (b *bus) unstoppedWrapper(ctx context.Context, op *Op) (string, error) {
	for _, unit := range op.Wrappers {
		if missed, err := b.mayHaveMissedStop(ctx, unit); err != nil {
			return "", err
		} else if !missed {
			continue
		}
		s, err := b.service(ctx, unit)
		if err != nil {
			return "", err
		}
		times, err := b.properties(ctx, unit, systemdUnit, "InactiveExitTimestampMonotonic", "ActiveEnterTimestampMonotonic")
		began, _ := times["InactiveExitTimestampMonotonic"].Value().(uint64)
		active, _ := times["ActiveEnterTimestampMonotonic"].Value().(uint64)
		if failedToRestart := began > active && s.result == "exit-code"; !failedToRestart {
			op.WrapperFailed = true
			return fmt.Sprintf("unit %s has failed (%s), and only a successful ExecStop= can end what it has started outside its cgroup", unit, s.result), err
		}
	}
	if op.WrapperFailed {
		return fmt.Sprintf("an earlier ExecStop= has failed; make sure that the service has ended, then run: crm_resource --cleanup --resource %s", op.Resource), nil
	}
	return "", nil
}

// unloadedWrapper describes an active wrapper that was masked or has lost its file, or returns "".
// It must stay active: systemd would stop it without its ExecStop=.
func (b *bus) unloadedWrapper(ctx context.Context, op *Op) string {
	for _, unit := range op.Wrappers {
		if s, err := b.state(ctx, unit); err == nil && s.running() && s.load != "loaded" {
			return fmt.Sprintf("unit %s is %s, so systemd does not know its ExecStop=: unmask or restore it, and run systemctl daemon-reload", unit, s.load)
		}
	}
	return ""
}

// awaitStoppable waits, for half of a stop's time at most, until no unit of a resource reloads
// and no wrapper restarts. systemd skips ExecStop= if it is told to stop a unit in those states.
// It returns why the stop must not be tried, or "".
func (l *LRM) awaitStoppable(ctx context.Context, op *Op) (obstacle string) {
	if op.Name != "stop" || l.unitOf(op) == "" {
		return ""
	}
	end := time.Now().Add(time.Until(mostOf(ctx)) / 2)
	_ = l.withSystemd(ctx, func(b *bus) error { // the stop itself reports a bus that fails
		units, err := b.withParts(ctx, l.unitOf(op))
		for _, unit := range units {
			for b.wouldSkipStop(ctx, op, unit) {
				if time.Now().After(end) {
					b.killReload(ctx, unit)
					break
				}
				time.Sleep(settlePause)
			}
		}
		obstacle = b.unloadedWrapper(ctx, op)
		return err
	})
	return obstacle
}

func (b *bus) wouldSkipStop(ctx context.Context, op *Op, unit string) bool {
	s, _ := b.state(ctx, unit)
	if s.active == "reloading" {
		has, _ := b.hasExecStop(ctx, unit)
		return has
	}
	return s.active == "activating" && slices.Contains(op.Wrappers, unit)
}

// killReload kills the reload command of a unit, if one runs. The unit stays active.
func (b *bus) killReload(ctx context.Context, unit string) {
	all, _ := b.properties(ctx, unit, systemdName+".Service", "ControlPID") // asked first, so that it is no later stop command
	control, _ := all["ControlPID"].Value().(uint32)
	reloads := func() bool { s, _ := b.state(ctx, unit); return s.active == "reloading" }
	if control == 0 || !reloads() {
		return
	}
	_ = unix.Kill(int(control), unix.SIGKILL) // gone already is as good
	for end := time.Now().Add(settlePause); reloads() && time.Now().Before(end); {
		time.Sleep(time.Millisecond)
	}
}

// endUnstopped ends what KillMode= has spared in units whose stop command may not have worked.
// That can be the service itself, as in every unit generated from an init script.
func (l *LRM) endUnstopped(ctx context.Context, r *Result) {
	err := l.eachUnit(ctx, &r.Op, func(b *bus, unit string) error {
		missed, err := b.mayHaveMissedStop(ctx, unit)
		if !missed {
			return err
		}
		find := func() (found []procStat) {
			var pids []int
			pids, err = b.processes(ctx, unit)
			for _, pid := range pids {
				if p, err := readStat(pid); err == nil {
					found = append(found, p)
				}
			}
			return found
		}
		endProcesses(ctx, r, find, func() { l.killFound(r.Op.Resource, find()) })
		return err
	})
	if err != nil && !errors.Is(err, ErrNotFound) && r.Succeeded() {
		r.RC, r.ExitReason = ErrGeneric, "what its stop has left is not known: "+err.Error()
	}
}
