package lrm

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/godbus/dbus/v5"
	"golang.org/x/sys/unix"
)

// unitCommand is an Exec line of a service with its last run (org.freedesktop.systemd1(5)).
type unitCommand struct {
	Path                                         string
	Args                                         []string
	MayFail                                      bool
	Began, BeganMonotonic, Ended, EndedMonotonic uint64
	PID                                          uint32
	Code, Status                                 int32
}

// succeeded is false also if systemd has forgotten the run, as it does at a start or daemon-reload.
func (c unitCommand) succeeded() bool {
	const exited = 1 // CLD_EXITED
	return c.Code == exited && (c.Status == 0 || c.MayFail)
}

const invalidArgs = "org.freedesktop.DBus.Error.InvalidArgs"

// stopCommands returns the ExecStop= lines of a unit or, if it has none, its ExecStopPost= lines.
func (b *bus) stopCommands(ctx context.Context, unit string) (commands []unitCommand, err error) {
	if !strings.HasSuffix(unit, ".service") {
		return nil, nil
	}
	names := []string{"ExecStop", "ExecStopPost"}
	all, err := b.properties(ctx, unit, systemdName+".Service", names...)
	if e, ok := errors.AsType[dbus.Error](err); ok && e.Name == invalidArgs {
		// D-Bus cannot carry a command that is not UTF-8. So there is one, and its result is unknown.
		return []unitCommand{{}}, nil
	}
	for _, name := range names {
		if v, ok := all[name]; ok && err == nil && len(commands) == 0 {
			err = v.Store(&commands)
		}
	}
	return commands, err
}

// mayHaveMissedStop reports whether a unit has failed, and its stop command is not known to have succeeded.
// The job of a stop is "done" also if that command has failed, was killed or was skipped.
func (b *bus) mayHaveMissedStop(ctx context.Context, unit string) (bool, error) {
	s, err := b.state(ctx, unit)
	if errors.Is(err, ErrNotFound) {
		return false, nil
	} else if err != nil || s.active != "failed" {
		return false, err
	}
	commands, err := b.stopCommands(ctx, unit)
	if len(commands) == 0 || err != nil {
		return false, err
	}
	service, err := b.service(ctx, unit)
	// A command may exit with 0 at the SIGTERM of its timeout.
	return service.result == "timeout" || !commands[len(commands)-1].succeeded(), err
}

// endedWhileStarting reports whether a unit is stopped, and its last start has failed or was cancelled. systemd then skips ExecStop=.
func (b *bus) endedWhileStarting(ctx context.Context, unit string) (bool, error) {
	s, err := b.state(ctx, unit)
	if errors.Is(err, ErrNotFound) {
		return false, nil
	} else if err != nil || !s.stopped() {
		return false, err
	}
	times, err := b.properties(ctx, unit, systemdUnit, "InactiveExitTimestampMonotonic", "ActiveEnterTimestampMonotonic")
	began, _ := times["InactiveExitTimestampMonotonic"].Value().(uint64)
	active, _ := times["ActiveEnterTimestampMonotonic"].Value().(uint64)
	return began > active, err
}

// awaitStoppable waits, for half of a stop's time at most, until no unit of a resource reloads
// and no wrapper starts. systemd skips ExecStop= if it is told to stop a unit in those states.
// It returns why the stop must not be tried, or "".
func (l *LRM) awaitStoppable(ctx context.Context, op *Op) (obstacle string) {
	if op.Name != "stop" || l.unitOf(op) == "" {
		return ""
	}
	end := time.Now().Add(time.Until(mostOf(ctx)) / 2)
	for range busAttempts {
		err := l.withSystemd(ctx, func(b *bus) (err error) {
			obstacle, err = l.prepareStop(ctx, b, op, end)
			if e, ok := errors.AsType[dbus.Error](err); ok && e.Name == unknownMethod {
				return nil // an old systemd cannot list the processes of a unit
			}
			if err != nil && !op.NeverRan {
				obstacle = "it is not known whether systemd would run its stop command: " + err.Error()
			}
			return err
		})
		if ctx.Err() != nil || errors.Is(err, ErrNotFound) {
			return "" // the stop itself reports that
		}
		if err == nil {
			break
		}
		time.Sleep(settlePause)
	}
	return obstacle
}

// busAttempts keeps one refused call from failing a stop.
const busAttempts = 3

// prepareStop is one attempt of [LRM.awaitStoppable].
func (l *LRM) prepareStop(ctx context.Context, b *bus, op *Op, end time.Time) (obstacle string, err error) {
	units, err := b.withParts(ctx, l.unitOf(op))
	if err != nil {
		return "", err
	}
	for len(units) > 0 {
		switch skips, err := b.wouldSkipStop(ctx, op, units[0]); {
		case err != nil && !errors.Is(err, ErrNotFound):
			return "", err
		case skips && time.Now().Before(end):
			time.Sleep(settlePause)
			continue
		case skips:
			b.killReload(ctx, units[0])
		}
		units = units[1:]
	}
	if obstacle, err = b.unloadedWrapper(ctx, op); obstacle != "" || err != nil {
		return obstacle, err
	}
	return "", l.examineParts(ctx, b, op, false)
}

func (b *bus) wouldSkipStop(ctx context.Context, op *Op, unit string) (bool, error) {
	s, err := b.state(ctx, unit)
	if s.active == "reloading" {
		commands, err := b.stopCommands(ctx, unit)
		return len(commands) > 0, err
	}
	if s.active != "activating" || s.sub == "auto-restart" || op.NeverRan {
		return false, err
	}
	return b.mayWrap(ctx, unit, slices.Contains(op.Wrappers, unit))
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
	l.endProcessesOf(ctx, r, func(b *bus, ctx context.Context, unit string) (bool, error) {
		missed, err := b.mayHaveMissedStop(ctx, unit)
		if !missed && err == nil && strings.HasSuffix(unit, ".service") {
			missed, err = b.endedWhileStarting(ctx, unit)
		}
		return missed, err
	})
}
