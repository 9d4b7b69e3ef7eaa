package lrm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/lrm/core"
	"github.com/quorate/quorate/pkg/atomicfile"
)

// DropInName is the drop-in that each unit of a resource has on every node. It sorts after the override.conf of "systemctl edit".
const DropInName = "zzz-quorate.conf"

// shutdownTarget has systemd stop the units at shutdown only after the daemon. A unit that is ordered before
// the daemon itself would delay the restart of a crashed daemon for as long as it starts or stops.
const (
	shutdownTarget     = "quorate-resources.target"
	shutdownTargetText = "[Unit]\nDescription=Units that the cluster stops at shutdown\nBefore=quorate.service heartbeat.service pacemaker.service\n"
)

// Unit is a configured resource that systemd may be able to start: a unit, an init script or a file system.
type Unit struct {
	// Op has its name, agent and parameters, and [Op.Shared] and [Op.Unmanaged].
	Op Op
	// Follows are those of the others that run on its node, start before it and stop after it.
	Follows []string
}

// dropIn is what the cluster tells systemd about a unit.
type dropIn struct {
	// resource is "" for a part of a resource's unit.
	resource string
	// permits name the resources that may start it. Without any, everybody may.
	permits []string
	// ordered: the cluster stops it through systemd. monitored: it also restarts it.
	ordered, monitored bool
	sessions           bool
	maintenance        bool
}

const (
	resourceKey = "X-Quorate-Resource="
	permitKey   = "ConditionDirectoryNotEmpty="
)

func (d *dropIn) text(unit, permitDir string) string {
	lines := []string{"# Written by Quorate, which removes it with the resource. Delete it if this machine has left the cluster.", "[Unit]"}
	add := func(wanted bool, more ...string) {
		if wanted {
			lines = append(lines, more...)
		}
	}
	add(d.resource != "", resourceKey+d.resource)
	for _, permit := range d.permits {
		add(len(d.permits) == 1, permitKey+filepath.Join(permitDir, permit))
		add(len(d.permits) > 1, permitKey+"|"+filepath.Join(permitDir, permit))
	}
	add(d.monitored, "Description=Cluster Controlled "+strings.TrimSuffix(unit, ".service"))
	if d.ordered {
		add(true, "Before="+shutdownTarget, "RefuseManualStop=no")
		add(isMountUnit(unit), "[Mount]", "LazyUnmount=no") // after a lazy unmount its users go on writing
		add(isService(unit), "[Service]")
		add(isService(unit) && !d.sessions, "Environment="+noSession)
		add(isService(unit) && d.monitored, "Restart=no", "RestartForceExitStatus=")
	}
	return strings.Join(lines, "\n") + "\n"
}

// dropInFiles returns the lasting place of a unit's drop-in, and the one for a read-only /etc.
func (l *LRM) dropInFiles(unit string) []string {
	return []string{filepath.Join(l.cfg.UnitDir, unit+".d", DropInName), filepath.Join(l.cfg.SystemdDir, unit+".d", DropInName)}
}

func (l *LRM) presentDropIns() (present []string) {
	holds := filepath.Join(l.cfg.SystemdDir, "*.d", "quorate-hold+*.conf") // of version 0.3.0, which would keep a unit from starting
	for _, pattern := range append(l.dropInFiles("*"), holds) {
		files, _ := filepath.Glob(pattern) // the pattern is valid
		present = append(present, files...)
	}
	return present
}

// readDropIn returns the resource and the permits in a unit's drop-in. By these files the guard and
// single commands know as much about the other resources as the daemon does.
func (l *LRM) readDropIn(unit string) (d dropIn) {
	for _, file := range l.dropInFiles(unit) {
		text, err := os.ReadFile(file)
		if err != nil {
			continue
		}
		for line := range strings.SplitSeq(string(text), "\n") {
			if id, ok := strings.CutPrefix(line, resourceKey); ok {
				d.resource = id
			} else if strings.HasPrefix(line, permitKey) {
				d.permits = append(d.permits, filepath.Base(line))
			}
		}
		break
	}
	return d
}

// configuredUnits is what the executor knows of units. It keeps their drop-ins in step with the configuration.
type configuredUnits struct {
	list  atomic.Pointer[[]Unit]
	stale atomic.Bool
	// statusWorks has, by unit, the start time of the last run in which its init script has reported it as running.
	statusWorks sync.Map
	// mu is held while drop-ins are written, and guards what follows.
	mu            sync.Mutex
	inMaintenance []string
	reloadOwed    bool
}

// SetUnits tells the executor which resources are configured. It does not block.
func (l *LRM) SetUnits(units []Unit) {
	if old := l.units.list.Swap(&units); old != nil && reflect.DeepEqual(*old, units) || !l.hasSystemd() {
		return
	}
	l.refreshDropIns(0)
	if len(units) > 0 {
		l.post(l.watchSystemd)
	}
}

func (l *LRM) hasSystemd() bool {
	_, err := os.Stat(l.cfg.SystemdDir)
	return err == nil
}

// refreshDropIns has the drop-ins written after a pause, and again until that succeeds.
func (l *LRM) refreshDropIns(pause time.Duration) {
	l.units.stale.Store(true)
	go func() {
		for said := false; ; pause = min(2*pause+time.Second/2, 30*time.Second) {
			select {
			case <-l.gone:
				return
			case <-time.After(pause):
			}
			if l.deadlineRuns.Load() { // systemd answers no stop during a reload
				continue
			}
			if err := l.syncDropIns(); err != nil && !said {
				said = true
				l.cfg.Logger.Warn(fmt.Sprintf("systemd may start the cluster's units by itself until this is mended: %v", err))
			}
			if !l.units.stale.Load() {
				return
			}
		}
	}()
}

// syncDropIns brings the drop-ins up to date, unless they are.
func (l *LRM) syncDropIns() error {
	l.units.mu.Lock()
	defer l.units.mu.Unlock()
	units := l.units.list.Load()
	if units == nil || !l.units.stale.Swap(false) {
		return nil
	}
	present := l.presentDropIns()
	if len(*units)+len(present) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()

	err := l.withSystemd(ctx, func(b *bus) error {
		wanted, err := l.wantedDropIns(ctx, b, *units)
		if err != nil {
			return err
		}
		if len(wanted) > 0 { // a failure shows at its start
			_, _ = writeIfNew(filepath.Join(l.cfg.SystemdDir, shutdownTarget), shutdownTargetText)
		}
		wrote, err := l.writeDropIns(wanted, present)
		if wrote || l.units.reloadOwed {
			failure := b.reload(ctx)
			l.units.reloadOwed, err = failure != nil, errors.Join(err, failure)
		}
		if len(wanted) > 0 {
			err = errors.Join(err, b.startShutdownTarget(ctx))
		}
		return err
	})
	if err != nil {
		l.units.stale.Store(true)
	}
	return err
}

// wantedDropIns returns the drop-ins by unit. It also sets the permits of maintenance.
func (l *LRM) wantedDropIns(ctx context.Context, b *bus, units []Unit) (map[string]*dropIn, error) {
	wanted, withParts := map[string]*dropIn{}, map[string]*Op{}
	lifted := map[string]bool{}
	for i := range units {
		op := &units[i].Op
		name := l.systemdName(op)
		if name == "" {
			continue
		}
		all, err := b.properties(ctx, name, systemdUnit, "Id", "FragmentPath")
		unit := all.text("Id")
		if isBusError(err, invalidArgs) || errors.Is(err, ErrNotFound) || err == nil && isFilesystem(op) && all.text("FragmentPath") == "" {
			continue // systemd has no way to start it
		} else if err != nil {
			return nil, err
		}
		d := cmp.Or(wanted[unit], &dropIn{resource: op.Resource, ordered: !isFilesystem(op), monitored: l.resolved(op).Class == "systemd", sessions: op.KeepsProcesses(), maintenance: op.Unmanaged})
		if wanted[unit] = d; op.Shared {
			continue
		}
		d.permits = core.Added(d.permits, name)
		if !isFilesystem(op) {
			withParts[unit] = op
		}
		// A start that has been queued since the boot is not the administrator's.
		if job, _ := b.jobType(ctx, unit); op.Unmanaged && job == "start" && !l.permitted(name, forMaintenance) {
			l.units.stale.Store(true)
		} else if op.Unmanaged {
			lifted[name] = true
		}
	}
	if err := l.permitMaintenance(lifted); err != nil {
		return nil, err
	}
	for unit, op := range withParts {
		t, err := b.tiesOf(ctx, unit, func(other string) bool { return wanted[other] != nil && wanted[other].resource != "" }, true)
		if err != nil {
			return nil, err
		}
		for _, part := range t.parts {
			wanted[part] = cmp.Or(wanted[part], &dropIn{ordered: true, sessions: op.KeepsProcesses(), maintenance: op.Unmanaged})
			wanted[part].permits = core.Added(wanted[part].permits, wanted[unit].permits...)
			slices.Sort(wanted[part].permits)
		}
	}
	return wanted, nil
}

// writeDropIns writes the wanted drop-ins and removes the other files. It reports whether anything has changed.
func (l *LRM) writeDropIns(wanted map[string]*dropIn, others []string) (changed bool, failure error) {
	l.units.inMaintenance = nil
	for unit, d := range wanted {
		var err error
		for _, file := range l.dropInFiles(unit) {
			var wrote bool
			if wrote, err = writeIfNew(file, d.text(unit, l.permitDir())); err != nil {
				continue
			}
			if wrote && !strings.HasPrefix(file, l.cfg.UnitDir) {
				l.cfg.Logger.Warn(fmt.Sprintf("%s cannot be written, so nothing keeps %s from starting at boot: disable it", l.cfg.UnitDir, unit))
			}
			if d.maintenance {
				l.units.inMaintenance = append(l.units.inMaintenance, file)
			}
			changed, others = changed || wrote, slices.DeleteFunc(others, func(other string) bool { return other == file })
			break
		}
		failure = errors.Join(failure, err)
	}
	for _, file := range others {
		err := removeWithDirectory(file)
		changed, failure = changed || err == nil, errors.Join(failure, err)
	}
	return changed, failure
}

func writeIfNew(file, text string) (bool, error) {
	if old, err := os.ReadFile(file); err == nil && string(old) == text {
		return false, nil
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return false, err
	}
	return true, atomicfile.Durable(file, []byte(text), 0o644)
}

// removeWithDirectory removes a file, and its directory if that is empty then.
func removeWithDirectory(file string) error {
	if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	_ = os.Remove(filepath.Dir(file))
	return nil
}

func (b *bus) startShutdownTarget(ctx context.Context) error {
	s, err := b.state(ctx, shutdownTarget)
	if errors.Is(err, ErrNotFound) { // systemd has read of it in a drop-in before it had a file
		err = b.reload(ctx)
	}
	if err != nil || s.running() {
		return err
	}
	return b.call(ctx, "StartUnit", shutdownTarget, "ignore-dependencies") // it must not wait for the units before it
}

// handOverUnits removes the drop-ins of resources in maintenance if the daemon is not enabled.
// That is how a node passes to another cluster manager, which must be able to start them after a reboot.
func (l *LRM) handOverUnits() {
	enabled, _ := filepath.Glob(filepath.Join(l.cfg.UnitDir, "*.wants", "quorate.service")) // the pattern is valid
	if units := l.units.list.Load(); len(enabled) > 0 || units == nil || !slices.ContainsFunc(*units, func(u Unit) bool { return u.Op.Unmanaged }) {
		return
	}
	l.units.mu.Lock()
	defer l.units.mu.Unlock()
	l.units.list.Store(nil)
	for _, file := range l.units.inMaintenance {
		if err := removeWithDirectory(file); err != nil {
			l.cfg.Logger.Warn(fmt.Sprintf("only Quorate can start its unit after a reboot: %v", err))
		}
	}
}
