package lrm

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/godbus/dbus/v5"
)

// Names of the interface of systemd on the bus (org.freedesktop.systemd1(5)).
const (
	systemdName    = "org.freedesktop.systemd1"
	systemdPath    = dbus.ObjectPath("/org/freedesktop/systemd1")
	systemdManager = systemdName + ".Manager"
	systemdUnit    = systemdName + ".Unit"
)

// settlePause is the time between two looks at a unit that is on its way.
const settlePause = 100 * time.Millisecond

// unitSuffixes are the types of units; a name without one is a service.
var unitSuffixes = []string{".service", ".socket", ".device", ".mount", ".automount", ".swap", ".target", ".path", ".timer", ".slice", ".scope"}

// unitName returns the name of the unit that an agent of class systemd means.
func unitName(typ string) string {
	for _, s := range unitSuffixes {
		if strings.HasSuffix(typ, s) {
			return typ
		}
	}
	return typ + ".service"
}

// unitState is what systemd says of a unit.
type unitState struct {
	load, active, sub string
}

func (s unitState) running() bool {
	return s.active == "active" || s.active == "reloading" || s.active == "refreshing"
}

func (s unitState) stopped() bool { return s.active == "inactive" || s.active == "failed" }

// noUnit is the error of systemd for a unit that does not exist.
const noUnit = systemdName + ".NoSuchUnit"

// unknownMethod is the error of an older systemd for a call that it lacks.
const unknownMethod = "org.freedesktop.DBus.Error.UnknownMethod"

// load returns the object of a unit, which systemd makes if it must.
func (b *bus) load(ctx context.Context, unit string) (dbus.BusObject, error) {
	if known, ok := b.objects.Load(unit); ok { // a call to the object loads the unit too
		return known.(dbus.BusObject), nil
	}
	var path dbus.ObjectPath
	if err := b.manager.CallWithContext(ctx, systemdManager+".LoadUnit", 0, unit).Store(&path); err != nil {
		var e dbus.Error
		if errors.As(err, &e) && e.Name == noUnit {
			return nil, fmt.Errorf("systemd unit %s: %w", unit, ErrNotFound)
		}
		return nil, fmt.Errorf("%w: loading unit %s: %w", ErrSystemd, unit, err)
	}
	obj := b.conn.Object(systemdName, path)
	b.objects.Store(unit, obj)
	return obj, nil
}

// properties returns some properties of a unit that belong to one interface, without those that
// this version of systemd lacks. Asking for all would make systemd search its unit files each time.
func (b *bus) properties(ctx context.Context, unit, iface string, names ...string) (map[string]dbus.Variant, error) {
	obj, err := b.load(ctx, unit)
	if err != nil {
		return nil, err
	}
	var calls []*dbus.Call
	for _, name := range names {
		calls = append(calls, obj.GoWithContext(ctx, "org.freedesktop.DBus.Properties.Get", 0, nil, iface, name))
	}
	all := map[string]dbus.Variant{}
	for i, call := range calls {
		var v dbus.Variant
		err := (<-call.Done).Store(&v)
		if e, ok := errors.AsType[dbus.Error](err); ok && e.Name == "org.freedesktop.DBus.Error.UnknownProperty" {
			continue
		} else if err != nil {
			return nil, fmt.Errorf("%w: state of unit %s: %w", ErrSystemd, unit, err)
		}
		all[names[i]] = v
	}
	return all, nil
}

// realName returns the unit to which a name leads. An alias may be removed or changed while its
// unit runs, as by "systemctl disable".
func (b *bus) realName(ctx context.Context, name string) (string, error) {
	all, err := b.properties(ctx, name, systemdUnit, "Id")
	id, _ := all["Id"].Value().(string)
	return id, err
}

// state asks for the state of a unit. One whose file was removed may still run.
func (b *bus) state(ctx context.Context, unit string) (s unitState, err error) {
	all, err := b.properties(ctx, unit, systemdUnit, "LoadState", "ActiveState", "SubState")
	if err != nil {
		return s, err
	}
	for name, to := range map[string]*string{"LoadState": &s.load, "ActiveState": &s.active, "SubState": &s.sub} {
		*to, _ = all[name].Value().(string)
	}
	if s.load == "not-found" && s.stopped() {
		return s, fmt.Errorf("systemd unit %s: %w", unit, ErrNotFound)
	}
	return s, nil
}

// settled waits until a unit is neither starting nor stopping.
func (b *bus) settled(ctx context.Context, unit string) (unitState, error) {
	for {
		s, err := b.state(ctx, unit)
		if err != nil || s.running() || s.stopped() {
			return s, err
		}
		select {
		case <-ctx.Done():
			return s, ctx.Err()
		case <-time.After(settlePause):
		}
	}
}

// subscribe asks for some of systemd's signals. A direct connection gets all of them.
func (b *bus) subscribe(ctx context.Context, match ...dbus.MatchOption) error {
	if !b.direct {
		if err := b.conn.AddMatchSignalContext(ctx, match...); err != nil {
			return fmt.Errorf("%w: %w", ErrSystemd, err)
		}
	}
	err := b.manager.CallWithContext(ctx, systemdManager+".Subscribe", 0).Err
	if e, _ := errors.AsType[dbus.Error](err); err != nil && e.Name != systemdName+".AlreadySubscribed" {
		return fmt.Errorf("%w: subscribing to its signals: %w", ErrSystemd, err)
	}
	return nil
}

// job starts a job and waits for its result: done, failed, timeout, …
func (b *bus) job(ctx context.Context, method, unit string) (string, error) {
	if err := b.subscribe(ctx, dbus.WithMatchInterface(systemdManager), dbus.WithMatchMember("JobRemoved")); err != nil {
		return "", err
	}
	mode := "replace"
	if method == "StopUnit" && b.waitsForCluster(ctx, unit) { // even the job of a stopped unit would wait
		mode = "ignore-dependencies"
	}
	signals := make(chan *dbus.Signal, 64)
	b.conn.Signal(signals)
	defer b.conn.RemoveSignal(signals)
	var job dbus.ObjectPath
	call := b.manager.CallWithContext(ctx, systemdManager+"."+method, 0, unit, mode)
	if e, _ := errors.AsType[dbus.Error](call.Err); method == "StopUnit" && e.Name == onlyByDependency {
		call = b.startConflicting(ctx, unit)
	}
	if err := call.Store(&job); err != nil {
		var e dbus.Error
		if errors.As(err, &e) && e.Name == noUnit {
			if other, _ := b.brokenRequirement(ctx, unit); other != "" {
				unit = other + ", which " + unit + " requires"
			}
			return "", fmt.Errorf("systemd unit %s: %w", unit, ErrNotFound)
		}
		return "", fmt.Errorf("%w: %s of %s: %w", ErrSystemd, method, unit, err)
	}
	for {
		select {
		case <-ctx.Done():
			return "", ctx.Err()
		case s, ok := <-signals:
			if !ok {
				return "", fmt.Errorf("%w: the bus was closed while %s of %s was under way", ErrSystemd, method, unit)
			}
			if len(s.Body) < 4 || s.Name != systemdManager+".JobRemoved" {
				continue
			}
			if path, _ := s.Body[1].(dbus.ObjectPath); path == job {
				result, _ := s.Body[3].(string)
				return result, nil
			}
		}
	}
}

// runSystemd carries an operation on a unit out.
func (l *LRM) runSystemd(ctx context.Context, r Result) Result {
	op := &r.Op
	missing, last := false, ""
	err := l.withSystemd(ctx, func(b *bus) error {
		done, err := l.onRealUnit(ctx, b, &r)
		if missing = errors.Is(err, ErrNotFound); err == nil { // the unit, not the bus
			r = done
		} else if ctx.Err() != nil {
			last = b.lastState(l.unitOf(op))
		}
		return err
	})
	if err == nil {
		return r
	}
	if ctx.Err() != nil {
		return interrupted(r, context.Cause(ctx), "", last, "")
	}
	if errors.Is(err, ErrNotFound) && (op.Name != "stop" || missing) {
		if op.Name == "stop" && !op.WrapperFailed || op.Name == "monitor" && op.Interval == 0 {
			// What is not there does not run.
			r.RC = map[string]int{"stop": OK, "monitor": ErrInstalled}[op.Name]
			r.Status, r.ExitReason = Done, err.Error()
			return r
		}
		return notRunnable(r, err)
	}
	return failed(r, ErrGeneric, err.Error())
}

// onRealUnit carries an operation out on the unit behind its name. It notes that unit and its session
// in r also if it fails, because a second attempt may no longer find them.
func (l *LRM) onRealUnit(ctx context.Context, b *bus, r *Result) (done Result, err error) {
	op := &r.Op
	if op.Unit == "" {
		if op.Unit, err = b.realName(ctx, unitName(op.Type)); err != nil {
			return *r, err
		}
	}
	unit, hasSessions := l.unitOf(op), l.resolved(op).Class == "systemd"
	if hasSessions && op.Name == "stop" {
		if err := b.noteSession(ctx, op, unit); err != nil {
			return *r, err
		}
	}
	done, err = l.systemdOp(ctx, b, *r, unit)
	if hasSessions && err == nil && done.RC == OK && (op.Name == "start" || probe(op)) {
		err = b.noteSession(ctx, &done.Op, unit)
	}
	return done, err
}

// lastState describes a unit whose operation has run out of time, or returns "".
func (b *bus) lastState(unit string) string {
	short, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	s, err := b.state(short, unit)
	if err != nil {
		return ""
	}
	last := fmt.Sprintf("unit %s is %s (%s)", unit, s.active, s.sub)
	if left, _ := b.survivors(short, unit); s.stopped() {
		last += left
	}
	parts, _ := b.withParts(short, unit)
	for _, part := range parts {
		if left, _ := b.unstopped(short, part); part != unit && left != "" {
			return last + "; " + left
		}
	}
	return last
}

// systemdOp carries one operation out on a connection.
func (l *LRM) systemdOp(ctx context.Context, b *bus, r Result, unit string) (Result, error) {
	done := func(rc int, reason string, a ...any) (Result, error) {
		r.RC, r.Status = rc, Done
		if reason != "" {
			r.ExitReason = fmt.Sprintf(reason, a...)
		}
		return r, nil
	}
	switch r.Op.Name {
	case "monitor", "status":
		if probe(&r.Op) && r.Op.TransitionKey != "" && !r.Op.Unmanaged {
			if err := b.endRestartLoop(ctx, unit); err != nil {
				return r, err
			}
		}
		s, err := b.settled(ctx, unit)
		left := ""
		if err == nil && s.stopped() {
			left, err = b.survivors(ctx, unit)
		}
		switch {
		case err != nil:
			return r, err
		case s.running():
			// The cluster may have adopted it. A probe without a key is not the DC's.
			if (r.Op.Interval > 0 || r.Op.TransitionKey != "") && !r.Op.Unmanaged {
				if err := l.takeUnit(ctx, b, unit); err != nil {
					l.cfg.Logger.Debug(fmt.Sprintf("%s lacks the cluster's settings: %v", unit, err))
				}
			}
			return done(OK, "")
		case left != "":
			return done(ErrGeneric, "unit %s is %s%s", unit, s.active, left)
		case s.active == "failed":
			return done(NotRunning, "unit %s has failed (%s)", unit, s.sub)
		}
		return done(NotRunning, "")
	case "validate-all":
		s, err := b.state(ctx, unit)
		if err != nil {
			return r, err
		}
		if s.load != "loaded" {
			return done(ErrConfigured, "unit %s is %s", unit, s.load)
		}
		if other, state := b.brokenRequirement(ctx, unit); other != "" {
			rc := ErrConfigured
			if strings.HasSuffix(other, ".mount") { // it appears if another resource mounts the file system
				rc = ErrInstalled
			}
			return done(rc, "unit %s requires %s, which is %s", unit, other, state)
		}
		return done(OK, "")
	case "start":
		s, err := b.state(ctx, unit)
		if err != nil {
			return r, err
		}
		if err := l.takeUnit(ctx, b, unit); err != nil {
			return r, err
		}
		if isMountUnit(unit) && s.stopped() {
			return l.startMountUnit(ctx, b, r, unit)
		}
		return l.startUnit(ctx, b, r, unit)
	case "stop":
		return l.stopUnit(ctx, b, r, unit)
	case "reload", "reload-agent":
		return l.systemdJob(ctx, b, r, "ReloadOrRestartUnit", unit, "active")
	}
	r.RC, r.Status = ErrUnimplemented, NotSupported
	r.ExitReason = fmt.Sprintf("units of systemd have no operation %s", r.Op.Name)
	return r, nil
}

// systemdJob runs a job and looks at what came of it.
func (l *LRM) systemdJob(ctx context.Context, b *bus, r Result, method, unit, want string) (Result, error) {
	result, err := b.job(ctx, method, unit)
	for result == "canceled" && method == "StopUnit" { // by the start of a unit that needs it, such as a backup
		result, err = b.job(ctx, method, unit)
	}
	if err != nil {
		return r, err
	}
	s, err := b.settled(ctx, unit)
	if err != nil && !errors.Is(err, ErrNotFound) {
		return r, err
	}
	if want == "active" && s.running() || want == "inactive" && (err != nil || s.stopped()) {
		r.RC, r.Status = OK, Done
		return r, nil
	}
	r.RC, r.Status = ErrGeneric, Done
	r.ExitReason = fmt.Sprintf("job %s of unit %s ended with %q and the unit is %s (%s)", method, unit, result, s.active, s.sub)
	return r, nil
}

// reload makes systemd read its files anew.
func (b *bus) reload(ctx context.Context) error {
	if err := b.manager.CallWithContext(ctx, systemdManager+".Reload", 0).Err; err != nil {
		return fmt.Errorf("%w: reading its files anew: %w", ErrSystemd, err)
	}
	return nil
}

// resolve replaces class service by the class that has such an agent here: an
// init script before a unit of systemd.
func (l *LRM) resolve(op *Op) {
	if op.Class != "service" {
		return
	}
	if filepath.IsAbs(op.Type) || executable(filepath.Join(l.cfg.LSBDir, op.Type)) == nil {
		op.Class = "lsb"
		return
	}
	op.Class = "systemd"
}
