package unit

import (
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
)

// The service of a wrapper runs outside its cgroup, so only a stop that has run to its end releases it. A wrapper stays
// active without a process, like a unit for "docker compose up -d", or runs the client of a container that is not known.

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

// commands returns the lines of the first of some settings that a unit has.
func (b *bus) commands(ctx context.Context, unit string, settings ...string) (commands []unitCommand, err error) {
	all, err := b.service(ctx, unit, settings...)
	if isBusError(err, invalidArgs) { // D-Bus cannot carry a command that is not UTF-8
		return []unitCommand{{}}, nil
	}
	for _, name := range settings {
		if v, ok := all[name]; ok && err == nil && len(commands) == 0 {
			err = v.Store(&commands)
		}
	}
	return commands, err
}

func (b *bus) stopCommands(ctx context.Context, unit string) ([]unitCommand, error) {
	return b.commands(ctx, unit, "ExecStop", "ExecStopPost")
}

// noteUnits adds to [Op.Wrappers], [Op.Containers] and [Op.Devices]. first tells that the resource has
// just been started or found: a forking service that is empty only later has lost its daemon.
func (b *bus) noteUnits(ctx context.Context, op *lrmcore.Op, units []string, first bool) error {
	for _, unit := range units {
		service, err := b.service(ctx, unit, "Type", "RemainAfterExit", "WorkingDirectory")
		if err != nil {
			return err
		} else if len(service) == 0 {
			continue
		}
		found, err := b.processes(ctx, unit)
		if err != nil {
			return err
		}
		noteClients(op, unit, found)
		s, err := b.status(ctx, unit)
		if err != nil {
			return err
		}
		if forking := service.text("Type") == "forking"; s.running() && len(found) == 0 && service.is("RemainAfterExit") && (first || !forking) {
			if commands, err := b.stopCommands(ctx, unit); err != nil {
				return err
			} else if len(commands) > 0 || forking {
				op.Wrappers = lrmcore.Added(op.Wrappers, unit)
			}
		}
		if s.active == "inactive" || op.KeepsProcesses() {
			continue
		}
		commands, err := b.commands(ctx, unit, "ExecStart")
		if err != nil {
			return err
		}
		for _, c := range commands {
			noteCommand(op, c.Args, service.text("WorkingDirectory"))
		}
	}
	return b.noteDevices(ctx, op, units)
}

// unstoppedWrapper describes a wrapper whose stop has not run to its end, or returns "". It sets [Op.WrapperFailed].
func (b *bus) unstoppedWrapper(ctx context.Context, op *lrmcore.Op) (string, error) {
	for _, unit := range op.Wrappers {
		if missed, err := b.missedStop(ctx, unit); err != nil {
			return "", err
		} else if missed {
			op.WrapperFailed = true
			return fmt.Sprintf("unit %s has failed, and only a stop that runs to its end can end what it has started outside its cgroup", unit), nil
		}
	}
	if op.WrapperFailed {
		return fmt.Sprintf("an earlier ExecStop= has failed; make sure that the service has ended, then run: quorate resource retry %s", op.Resource), nil
	}
	return "", nil
}

// missedStop reports whether the stop of a wrapper has failed, was killed or was skipped. Its job is "done" all the same.
func (b *bus) missedStop(ctx context.Context, unit string) (bool, error) {
	if s, err := b.status(ctx, unit); err != nil || s.active != "failed" {
		return false, err
	}
	service, err := b.service(ctx, unit, "Result", "RemainAfterExit")
	result := service.text("Result")
	if err != nil || !service.is("RemainAfterExit") {
		return result != "exit-code", err // a client exits by itself only when its container has ended
	}
	commands, err := b.stopCommands(ctx, unit)
	if err != nil || len(commands) == 0 {
		return false, err
	}
	times, err := b.properties(ctx, unit, systemdUnit, "InactiveExitTimestampMonotonic", "ActiveEnterTimestampMonotonic")
	began, _ := times["InactiveExitTimestampMonotonic"].Value().(uint64)
	active, _ := times["ActiveEnterTimestampMonotonic"].Value().(uint64)
	failedToRestart := began > active && result == "exit-code"
	// A command may exit with 0 at the SIGTERM of its timeout.
	return !failedToRestart && (result == "timeout" || !commands[len(commands)-1].succeeded()), err
}

// unloadedWrapper describes an active wrapper that was masked or has lost its file, or returns "".
// It must stay active: systemd would stop it without its ExecStop=.
func (b *bus) unloadedWrapper(ctx context.Context, op *lrmcore.Op) (string, error) {
	for _, unit := range op.Wrappers {
		if s, err := b.status(ctx, unit); err != nil {
			return "", err
		} else if s.running() && s.load != "loaded" {
			return fmt.Sprintf("unit %s is %s, so systemd does not know its ExecStop=: unmask or restore it, and run systemctl daemon-reload", unit, s.load), nil
		}
	}
	return "", nil
}

// awaitStoppable waits, for about half of a stop's time at most, until no unit reloads and no wrapper starts.
// systemd skips ExecStop= in those states. It returns why the stop must not be tried, or "".
func (b *bus) awaitStoppable(ctx context.Context, op *lrmcore.Op, units []string) (obstacle string, err error) {
	end := time.Now().Add(time.Until(proc.MostOf(ctx)) / 2)
	for _, unit := range units {
		wraps := slices.Contains(op.Wrappers, unit)
		if wraps { // under CollectMode=, systemd would forget its failure at once
			_ = b.call(ctx, "RefUnit", unit)
		}
		for {
			s, err := b.status(ctx, unit)
			if err != nil {
				return "", err
			} else if s.active != "reloading" && (s.active != "activating" || !wraps) {
				break
			} else if time.Now().After(end) {
				b.killReload(ctx, unit)
				break
			}
			time.Sleep(proc.SettlePause)
		}
	}
	return b.unloadedWrapper(ctx, op)
}

// killReload kills the reload command of a unit, if one runs. The unit stays active.
func (b *bus) killReload(ctx context.Context, unit string) {
	service, _ := b.service(ctx, unit, "ControlPID") // asked first, so that it is no later stop command
	control, _ := service["ControlPID"].Value().(uint32)
	reloads := func() bool { s, _ := b.state(ctx, unit); return s.active == "reloading" }
	if control == 0 || !reloads() {
		return
	}
	_ = unix.Kill(int(control), unix.SIGKILL) // gone already is as good
	for end := time.Now().Add(proc.SettlePause); reloads() && time.Now().Before(end); {
		time.Sleep(time.Millisecond)
	}
}
