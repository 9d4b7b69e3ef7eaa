package lrm

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// mayWrap reports whether a unit has the settings of a wrapper: it stays active without a process,
// and has a stop command. An empty forking unit counts only on request, because its daemon may have crashed.
func (b *bus) mayWrap(ctx context.Context, unit string, forking bool) (bool, error) {
	if commands, err := b.stopCommands(ctx, unit); len(commands) == 0 {
		return false, err
	}
	all, err := b.properties(ctx, unit, systemdName+".Service", "Type", "RemainAfterExit")
	return all["RemainAfterExit"].Value() == true && (forking || all["Type"].Value() != "forking"), err
}

// isWrapper reports whether such a unit is active without a process, also in its parts. What it has
// started, such as a container, runs elsewhere, so its empty cgroup proves nothing.
func (b *bus) isWrapper(ctx context.Context, unit string, forking bool) (bool, error) {
	if may, err := b.mayWrap(ctx, unit, forking); !may {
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

// noteParts adds to [Op.Wrappers] and [Op.Devices]. first tells that the resource has just been started or found.
// A service in a known login session is no wrapper: force ends that.
func (l *LRM) noteParts(ctx context.Context, op *Op, first bool) {
	if l.unitOf(op) == "" {
		return
	}
	err := l.withSystemd(ctx, func(b *bus) error { return l.examineParts(ctx, b, op, first) })
	if err != nil && first && op.Unreachable { // any other is noted by a monitor or the stop
		op.addWrappers(l.unitOf(op))
	}
}

func (l *LRM) examineParts(ctx context.Context, b *bus, op *Op, first bool) error {
	units, err := b.withParts(ctx, l.unitOf(op))
	mounts := units
	if err == nil && op.Interval == 0 {
		mounts, err = b.parts(ctx, l.unitOf(op), true)
	}
	if err == nil {
		err = b.noteDevices(ctx, op, mounts)
	}
	if err == nil {
		err = l.noteContainers(ctx, b, op, units)
	}
	if err != nil {
		return err
	}
	if !op.Unmanaged && (!probe(op) || op.TransitionKey != "") {
		l.forbidLazyUnmount(ctx, b, mounts[1:])
	}
	var found []string
	for _, unit := range units {
		if is, err := b.isWrapper(ctx, unit, first); err != nil {
			return err
		} else if is {
			found = append(found, unit)
		}
	}
	if len(found) == 0 {
		return nil
	}
	sessions, err := l.sessionsOf(ctx, b, op)
	if !slices.ContainsFunc(sessions, isLogin) || op.Unreachable {
		op.addWrappers(found...)
	}
	return err
}

func (op *Op) addWrappers(units ...string) {
	for _, unit := range units {
		if !slices.Contains(op.Wrappers, unit) {
			op.Wrappers = append(slices.Clip(op.Wrappers), unit) // copies of the operation share the list
		}
	}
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
		unfinished, err := b.endedWhileStarting(ctx, unit)
		if failedToRestart := unfinished && s.result == "exit-code"; !failedToRestart {
			op.WrapperFailed = true
			return fmt.Sprintf("unit %s has failed (%s), and only a successful stop command can end what it has started outside its cgroup", unit, s.result), err
		}
	}
	if op.WrapperFailed {
		return fmt.Sprintf("an earlier ExecStop= has failed; make sure that the service has ended, then run: crm_resource --cleanup --resource %s", op.Resource), nil
	}
	return "", nil
}

// unloadedWrapper describes an active wrapper that was masked or has lost its file, or returns "".
// It must stay active: systemd would stop it without its ExecStop=.
func (b *bus) unloadedWrapper(ctx context.Context, op *Op) (string, error) {
	for _, unit := range op.Wrappers {
		if s, err := b.state(ctx, unit); err != nil && !errors.Is(err, ErrNotFound) {
			return "", err
		} else if s.running() && s.load != "loaded" {
			return fmt.Sprintf("unit %s is %s, so systemd does not know its ExecStop=: unmask or restore it, and run systemctl daemon-reload", unit, s.load), nil
		}
	}
	return "", nil
}
