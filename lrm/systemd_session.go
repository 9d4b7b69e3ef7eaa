package lrm

import (
	"context"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/godbus/dbus/v5"
)

// With PAMName=, or su in ExecStart=, logind moves the main process of a service into the scope of a
// login session. Its children are then outside the unit, and systemd neither stops nor waits for them.

// sessionsOf returns the scopes that belong to a resource of class systemd: the one that it had when
// it was started or found, and the one that it has now.
func (l *LRM) sessionsOf(ctx context.Context, b *bus, op *Op) []string {
	if l.resolved(op).Class != "systemd" {
		return nil
	}
	now, _ := b.session(ctx, unitName(op.Type)) // the caller's next question reports a bus that fails
	return slices.DeleteFunc(slices.Compact([]string{op.Session, now}), func(scope string) bool { return scope == "" })
}

// noteSession sets [Op.Session], because nothing leads to the scope once the main process has ended.
func (l *LRM) noteSession(ctx context.Context, op *Op) {
	if l.resolved(op).Class != "systemd" {
		return
	}
	_ = l.withSystemd(ctx, func(b *bus) (err error) { // the stop looks again
		op.Session, err = b.session(ctx, unitName(op.Type))
		return err
	})
}

// endSession ends the processes of a session as systemd does those of a service. A stop of the
// scope would send SIGHUP too, and so kill a worker that is still flushing.
func (b *bus) endSession(ctx context.Context, scope string) error {
	signal := func(s syscall.Signal) { // if that is refused, the wait fails
		b.manager.CallWithContext(ctx, systemdManager+".KillUnit", 0, scope, "all", int32(s))
	}
	signal(syscall.SIGTERM)
	for end := mostOf(ctx); ; time.Sleep(settlePause) { // the next call fails when the time is over
		if pids, err := b.processes(ctx, scope); err != nil || len(pids) == 0 {
			return err
		}
		if time.Now().After(end) {
			signal(syscall.SIGKILL)
		}
	}
}

// session returns the login session that a running service has opened for its main process, or "".
func (b *bus) session(ctx context.Context, unit string) (string, error) {
	if !strings.HasSuffix(unit, ".service") {
		return "", nil
	}
	service, err := b.properties(ctx, unit, systemdName+".Service", "MainPID")
	pid, _ := service["MainPID"].Value().(uint32)
	if pid == 0 {
		return "", err
	}
	var path dbus.ObjectPath
	var id dbus.Variant
	if err := b.manager.CallWithContext(ctx, systemdManager+".GetUnitByPID", 0, pid).Store(&path); err != nil {
		return "", err
	}
	err = b.conn.Object(systemdName, path).CallWithContext(ctx, "org.freedesktop.DBus.Properties.Get", 0, systemdUnit, "Id").Store(&id)
	scope, _ := id.Value().(string)
	if !strings.HasPrefix(scope, "session-") || !strings.HasSuffix(scope, ".scope") {
		return "", err
	}
	// An older session is somebody's login, in which a process was started by hand.
	started, err := b.activation(ctx, unit)
	if err != nil {
		return "", err
	}
	if opened, err := b.activation(ctx, scope); err != nil || opened < started {
		return "", err
	}
	return scope, nil
}

// activation returns when a unit last began to start, in microseconds since the boot.
func (b *bus) activation(ctx context.Context, unit string) (uint64, error) {
	const name = "InactiveExitTimestampMonotonic"
	all, err := b.properties(ctx, unit, systemdUnit, name)
	at, _ := all[name].Value().(uint64)
	return at, err
}
