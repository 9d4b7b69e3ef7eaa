package unit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/godbus/dbus/v5"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// Names of the interface of systemd on the bus (org.freedesktop.systemd1(5)).
const (
	systemdName    = "org.freedesktop.systemd1"
	systemdPath    = dbus.ObjectPath("/org/freedesktop/systemd1")
	systemdManager = systemdName + ".Manager"
	systemdUnit    = systemdName + ".Unit"
)

// unitSuffixes are the types of units; a name without one is a service.
var unitSuffixes = []string{".service", ".socket", ".device", ".mount", ".automount", ".swap", ".target", ".path", ".timer", ".slice", ".scope"}

// Name returns the name of the unit that an agent of class systemd means.
func Name(typ string) string {
	for _, s := range unitSuffixes {
		if strings.HasSuffix(typ, s) {
			return typ
		}
	}
	return typ + ".service"
}

func isService(unit string) bool { return strings.HasSuffix(unit, ".service") }

// unitState is what systemd says of a unit. Only [bus.status] fills in the type of its job.
type unitState struct {
	load, active, sub, job string
}

// idle reports whether a unit is stopped and nothing is queued for it.
func (s unitState) idle() bool { return s.stopped() && s.job == "" }

func (s unitState) running() bool {
	return s.active == "active" || s.active == "reloading" || s.active == "refreshing"
}

func (s unitState) stopped() bool { return s.active == "inactive" || s.active == "failed" }

// ErrSystemd indicates that systemd could not be asked.
var ErrSystemd = errors.New("systemd")

// Errors of systemd: there is no such unit, and there can be none of that name.
const (
	noUnit      = systemdName + ".NoSuchUnit"
	invalidArgs = "org.freedesktop.DBus.Error.InvalidArgs"
)

func isBusError(err error, name string) bool {
	e, ok := errors.AsType[dbus.Error](err)
	return ok && e.Name == name
}

// call calls a method of systemd's manager.
func (b *bus) call(ctx context.Context, method string, args ...any) error {
	if err := b.manager.CallWithContext(ctx, systemdManager+"."+method, 0, args...).Err; err != nil {
		return fmt.Errorf("%w: %s: %w", ErrSystemd, method, err)
	}
	return nil
}

// properties are those of a unit. One that is missing reads as empty.
type properties map[string]dbus.Variant

func (p properties) text(name string) string {
	text, _ := p[name].Value().(string)
	return text
}

func (p properties) is(name string) bool { return p[name].Value() == true }

func (p properties) units(relations ...string) (units []string) {
	for _, relation := range relations {
		names, _ := p[relation].Value().([]string)
		units = append(units, names...)
	}
	return units
}

// load returns the object of a unit, which systemd makes if it must.
func (b *bus) load(ctx context.Context, unit string) (dbus.BusObject, error) {
	if known, ok := b.objects.Load(unit); ok { // a call to the object loads the unit too
		return known.(dbus.BusObject), nil
	}
	var path dbus.ObjectPath
	if err := b.manager.CallWithContext(ctx, systemdManager+".LoadUnit", 0, unit).Store(&path); err != nil {
		if isBusError(err, noUnit) {
			return nil, fmt.Errorf("systemd unit %s: %w", unit, proc.ErrNotFound)
		}
		return nil, fmt.Errorf("%w: loading unit %s: %w", ErrSystemd, unit, err)
	}
	obj := b.conn.Object(systemdName, path)
	b.objects.Store(unit, obj)
	return obj, nil
}

// properties returns some properties of a unit that belong to one interface, without those that
// this version of systemd lacks. Asking for all would make systemd search its unit files each time.
func (b *bus) properties(ctx context.Context, unit, iface string, names ...string) (properties, error) {
	obj, err := b.load(ctx, unit)
	if err != nil {
		return nil, err
	}
	var calls []*dbus.Call
	for _, name := range names {
		calls = append(calls, obj.GoWithContext(ctx, "org.freedesktop.DBus.Properties.Get", 0, nil, iface, name))
	}
	all := properties{}
	for i, call := range calls {
		var v dbus.Variant
		err := (<-call.Done).Store(&v)
		if isBusError(err, "org.freedesktop.DBus.Error.UnknownProperty") {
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
	return all.text("Id"), err
}

// service returns properties of a service; none of another kind of unit, or of one that does not exist.
func (b *bus) service(ctx context.Context, unit string, names ...string) (properties, error) {
	if !isService(unit) {
		return nil, nil
	}
	all, err := b.properties(ctx, unit, systemdName+".Service", names...)
	if errors.Is(err, proc.ErrNotFound) {
		return nil, nil
	}
	return all, err
}

// state asks for the state of a unit. One whose file was removed may still run.
func (b *bus) state(ctx context.Context, unit string) (s unitState, err error) {
	all, err := b.properties(ctx, unit, systemdUnit, "LoadState", "ActiveState", "SubState")
	if err != nil {
		return s, err
	}
	s = unitState{load: all.text("LoadState"), active: all.text("ActiveState"), sub: all.text("SubState")}
	if s.load == "not-found" && s.stopped() {
		return s, fmt.Errorf("systemd unit %s: %w", unit, proc.ErrNotFound)
	}
	return s, nil
}

// status returns the state and the job of a unit. One that does not exist is inactive.
func (b *bus) status(ctx context.Context, unit string) (unitState, error) {
	job, jobErr := b.jobType(ctx, unit) // asked first, because the end of the job changes the state
	s, err := b.state(ctx, unit)
	if errors.Is(err, proc.ErrNotFound) {
		return unitState{load: "not-found", active: "inactive"}, nil
	}
	s.job = job
	return s, cmp.Or(jobErr, err)
}

// jobType returns the type of a unit's job, or "".
func (b *bus) jobType(ctx context.Context, unit string) (string, error) {
	for {
		var job struct {
			ID   uint32
			Path dbus.ObjectPath
		}
		all, err := b.properties(ctx, unit, systemdUnit, "Job")
		if v, known := all["Job"]; known {
			err = v.Store(&job)
		}
		if job.ID == 0 || err != nil {
			return "", err
		}
		var kind string
		err = b.conn.Object(systemdName, job.Path).CallWithContext(ctx, "org.freedesktop.DBus.Properties.Get", 0, systemdName+".Job", "JobType").Store(&kind)
		if isBusError(err, "org.freedesktop.DBus.Error.UnknownObject") {
			continue // it has ended, or another has replaced it
		} else if err != nil {
			return "", fmt.Errorf("%w: job of unit %s: %w", ErrSystemd, unit, err)
		}
		return kind, nil
	}
}

// processes returns the members of a unit's cgroup. systemd knows them under either version of cgroups.
func (b *bus) processes(ctx context.Context, unit string) (found []procfs.Stat, err error) {
	var list []struct {
		Group   string
		PID     uint32
		Command string
	}
	err = b.manager.CallWithContext(ctx, systemdManager+".GetUnitProcesses", 0, unit).Store(&list)
	if err != nil && !isBusError(err, noUnit) {
		return nil, fmt.Errorf("%w: processes of unit %s: %w", ErrSystemd, unit, err)
	}
	for _, listed := range list {
		p, _ := procfs.ReadStat(int(listed.PID)) // one that has just ended may have left a child, so it counts
		if p.PID = int(listed.PID); p.PID > 0 {
			found = append(found, p)
		}
	}
	return found, nil
}

// settled waits until a unit is neither starting nor stopping.
func (b *bus) settled(ctx context.Context, unit string) (unitState, error) {
	for {
		s, err := b.state(ctx, unit)
		if err != nil || s.running() || s.stopped() {
			return s, err
		}
		if err := proc.Pause(ctx, proc.SettlePause); err != nil {
			return s, err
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
	if err := b.call(ctx, "Subscribe"); !isBusError(err, systemdName+".AlreadySubscribed") {
		return err
	}
	return nil
}

// job starts a job and waits for its result: done, failed, timeout, …
func (b *bus) job(ctx context.Context, method, unit string) (string, error) {
	if err := b.subscribe(ctx, dbus.WithMatchInterface(systemdManager), dbus.WithMatchMember("JobRemoved")); err != nil {
		return "", err
	}
	signals := make(chan *dbus.Signal, 64)
	b.conn.Signal(signals)
	defer b.conn.RemoveSignal(signals)
	var job dbus.ObjectPath
	if err := b.manager.CallWithContext(ctx, systemdManager+"."+method, 0, unit, "replace").Store(&job); err != nil {
		if isBusError(err, noUnit) {
			if other, _ := b.brokenRequirement(ctx, unit); other != "" {
				unit = other + ", which " + unit + " requires"
			}
			return "", fmt.Errorf("systemd unit %s: %w", unit, proc.ErrNotFound)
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

// Run carries an operation on a unit out.
func (d *Driver) Run(ctx context.Context, r lrmcore.Result) lrmcore.Result {
	op := &r.Op
	if op.Name == "stop" {
		return d.stopUnit(ctx, r)
	}
	last := ""
	err := d.withSystemd(ctx, func(b *bus) error {
		if err := d.nameUnit(ctx, b, op); err != nil {
			return err
		}
		done, err := d.systemdOp(ctx, b, r, op.Unit)
		if err == nil {
			r = done
		} else if ctx.Err() != nil {
			short, cancel := context.WithTimeout(context.Background(), time.Second)
			defer cancel()
			if s, err := b.state(short, op.Unit); err == nil {
				last = fmt.Sprintf("unit %s is %s (%s)", op.Unit, s.active, s.sub)
			}
		}
		return err
	})
	switch {
	case err == nil:
		return r
	case ctx.Err() != nil:
		return proc.Interrupted(r, context.Cause(ctx), "", last, "")
	case errors.Is(err, proc.ErrNotFound):
		return proc.NotRunnable(r, err)
	}
	return lrmcore.Fail(r, lrmcore.ErrGeneric, err.Error())
}

// nameUnit sets [Op.Unit] to the unit behind a resource's name, unless that is known.
func (d *Driver) nameUnit(ctx context.Context, b *bus, op *lrmcore.Op) (err error) {
	if op.Unit == "" {
		op.Unit, err = b.realName(ctx, d.systemdName(op))
	}
	return err
}

// systemdOp carries one operation out on a connection.
func (d *Driver) systemdOp(ctx context.Context, b *bus, r lrmcore.Result, unit string) (_ lrmcore.Result, err error) {
	r.RC, r.Status = lrmcore.OK, lrmcore.Done
	switch r.Op.Name {
	case "monitor", "status":
		r.RC, r.ExitReason, err = d.monitorUnit(ctx, b, &r.Op, unit)
	case "validate-all":
		r.RC, r.ExitReason, err = b.validate(ctx, unit)
	case "start":
		if s, err := b.state(ctx, unit); err != nil {
			return r, err
		} else if IsMount(unit) && s.stopped() {
			return d.startMountUnit(ctx, b, r, unit)
		}
		return d.startUnit(ctx, b, r, unit)
	case "reload", "reload-agent":
		return b.activate(ctx, r, "ReloadOrRestartUnit", unit)
	default:
		r.RC, r.Status, r.ExitReason = lrmcore.ErrUnimplemented, lrmcore.NotSupported, "units of systemd have no operation "+r.Op.Name
	}
	return r, err
}

func (b *bus) validate(ctx context.Context, unit string) (rc int, reason string, err error) {
	s, err := b.state(ctx, unit)
	if err != nil || s.load != "loaded" {
		return lrmcore.ErrConfigured, fmt.Sprintf("unit %s is %s", unit, s.load), err
	}
	other, state := b.brokenRequirement(ctx, unit)
	if other == "" {
		return lrmcore.OK, "", nil
	}
	if rc = lrmcore.ErrConfigured; IsMount(other) { // it appears if another resource mounts the file system
		rc = lrmcore.ErrInstalled
	}
	return rc, fmt.Sprintf("unit %s requires %s, which is %s", unit, other, state), nil
}

// activate runs a job after which a unit has to be active.
func (b *bus) activate(ctx context.Context, r lrmcore.Result, method, unit string) (lrmcore.Result, error) {
	result, err := b.job(ctx, method, unit)
	if err != nil {
		return r, err
	}
	s, err := b.settled(ctx, unit)
	if err == nil && !s.running() {
		r.RC, r.ExitReason = lrmcore.ErrGeneric, b.whyDown(ctx, &r.Op, unit, cmp.Or(jobResults[result], "did not start"))
	}
	return r, err
}

// reload makes systemd read its files anew.
func (b *bus) reload(ctx context.Context) error { return b.call(ctx, "Reload") }

// Of returns the unit that runs a resource, or "".
func (d *Driver) Of(op *lrmcore.Op) string {
	if d.Scripts.Resolved(op).Class == "systemd" {
		return cmp.Or(op.Unit, Name(op.Type))
	}
	return op.Unit
}

// CheckUnit returns nil if systemd knows a unit.
func (d *Driver) CheckUnit(ctx context.Context, unit string) error {
	b, err := d.dialSystemd(ctx)
	if err != nil {
		return err
	}
	defer b.close()
	_, err = b.state(ctx, unit)
	return err
}
