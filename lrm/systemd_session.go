package lrm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/godbus/dbus/v5"
)

// With PAMName= or su, logind moves processes of a service into the scope of a login session. They
// are then outside the unit, and systemd neither stops nor waits for them. A scope that the service
// opens itself, as with systemd-run --scope, counts as such a session.

// sessionsOf returns the scopes that belong to a resource of class systemd. A unit that was started
// without the drop-in has no mark, so only the session of its main process is known.
func (l *LRM) sessionsOf(ctx context.Context, b *bus, op *Op) ([]string, error) {
	unit := l.unitOf(op)
	if l.resolved(op).Class != "systemd" || !strings.HasSuffix(unit, ".service") {
		return nil, nil
	}
	ofMain, err := b.session(ctx, unit)
	if err != nil {
		return nil, err
	}
	scopes, err := b.markedSessions(ctx, unit)
	scopes = append(scopes, op.Session, ofMain)
	slices.Sort(scopes)
	return slices.DeleteFunc(slices.Compact(scopes), func(scope string) bool { return scope == "" }), err
}

// markedSessions returns the sessions with a process that has the mark of a service. Those of a
// service whose KillMode= spares its children, as that of sshd does, are other people's logins.
func (b *bus) markedSessions(ctx context.Context, unit string) (scopes []string, err error) {
	all, err := b.matching(ctx, "*.scope")
	if e, ok := errors.AsType[dbus.Error](err); ok && e.Name == unknownMethod {
		return nil, nil
	}
	all = slices.DeleteFunc(all, func(scope string) bool { return !isSession(scope) })
	for i := 0; err == nil && i < len(all); i++ {
		var pids []int
		pids, err = b.processes(ctx, all[i])
		if !slices.Contains(pids, os.Getpid()) && slices.ContainsFunc(pids, func(pid int) bool { return hasUnitMark(pid, unit) && !servesAllContainers(pid) }) {
			scopes = append(scopes, all[i])
		}
	}
	if err != nil || len(scopes) == 0 {
		return nil, err
	}
	s, err := b.service(ctx, unit)
	if s.killMode == "process" || s.killMode == "none" {
		return nil, err
	}
	return scopes, err
}

// unitMark is the entry that the drop-in adds to the environment of a service. A resource limit would
// not do, because PAM resets those. The value is a hash, so that it needs no quoting.
func unitMark(unit string) string {
	h := fnv.New64a()
	h.Write([]byte(unit))
	return fmt.Sprintf("QUORATE_UNIT=%016x", h.Sum64())
}

func hasUnitMark(pid int, unit string) bool {
	return slices.Contains(strings.Split(string(environOf(pid)), "\x00"), unitMark(unit))
}

// servesAllContainers reports whether a process is podman's DNS server, which the first container starts in a scope.
func servesAllContainers(pid int) bool {
	p, err := readStat(pid)
	return err == nil && p.name == "aardvark-dns"
}

// foreignScopes begin the names of systemd's own scope and of those of containers and guests, which have their own rules.
var foreignScopes = strings.Fields("init.scope libpod- podman- rootless-netns- docker- crio- crun- runc- cri-containerd- nerdctl- lxc machine-")

func isSession(unit string) bool {
	return strings.HasSuffix(unit, ".scope") && !slices.ContainsFunc(foreignScopes, func(prefix string) bool { return strings.HasPrefix(unit, prefix) })
}

func isLogin(scope string) bool { return strings.HasPrefix(scope, "session-") }

// noteSession sets [Op.Session], because nothing leads to the scope once the main process has ended.
func (b *bus) noteSession(ctx context.Context, op *Op, unit string) error {
	now, err := b.session(ctx, unit)
	op.Session = cmp.Or(now, op.Session)
	return err
}

// endSessions ends the processes of sessions as systemd does those of a service. A stop of the
// scope would send SIGHUP too, and so kill a worker that is still flushing.
func (b *bus) endSessions(ctx context.Context, scopes []string) error {
	signal := func(s syscall.Signal) {
		for _, scope := range scopes { // if that is refused, the wait fails
			b.manager.CallWithContext(ctx, systemdManager+".KillUnit", 0, scope, "all", int32(s))
		}
	}
	signal(syscall.SIGTERM)
	for end := mostOf(ctx); len(scopes) > 0; {
		switch pids, err := b.processes(ctx, scopes[0]); {
		case err != nil: // also when the time is over
			return err
		case len(pids) == 0:
			scopes = scopes[1:]
			continue
		case time.Now().After(end):
			signal(syscall.SIGKILL)
		}
		time.Sleep(settlePause)
	}
	return nil
}

// noProcess are the errors by which the versions of systemd say that a process has ended.
var noProcess = []string{systemdName + ".NoUnitForPID", noUnit, "org.freedesktop.DBus.Error.UnixProcessIdUnknown"}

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
	err = b.manager.CallWithContext(ctx, systemdManager+".GetUnitByPID", 0, pid).Store(&path)
	if e, ok := errors.AsType[dbus.Error](err); ok && slices.Contains(noProcess, e.Name) {
		return "", nil
	} else if err != nil {
		return "", fmt.Errorf("%w: the unit of process %d: %w", ErrSystemd, pid, err)
	}
	err = b.conn.Object(systemdName, path).CallWithContext(ctx, "org.freedesktop.DBus.Properties.Get", 0, systemdUnit, "Id").Store(&id)
	scope, _ := id.Value().(string)
	if !isSession(scope) {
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
