package unit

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

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
	"github.com/quorate/quorate/lrm/script"
	"github.com/quorate/quorate/pkg/sys/atomicfile"
)

// DropInName is the drop-in that each unit of a resource has on every node. It sorts after the override.conf of "systemctl edit".
const DropInName = "zzz-quorate.conf"

// shutdownTarget has systemd stop the units at shutdown only after the daemon. A unit that is ordered before
// the daemon itself would delay the restart of a crashed daemon for as long as it starts or stops.
const (
	shutdownTarget     = "quorate-resources.target"
	shutdownTargetText = "[Unit]\nDescription=Units that the cluster stops at shutdown\nBefore=quorate.service heartbeat.service pacemaker.service\n"
)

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
		add(IsMount(unit), "[Mount]", "LazyUnmount=no") // after a lazy unmount its users go on writing
		add(isService(unit), "[Service]")
		add(isService(unit) && !d.sessions, "Environment="+script.NoSession)
		add(isService(unit) && d.monitored, "Restart=no", "RestartForceExitStatus=")
	}
	return strings.Join(lines, "\n") + "\n"
}

// dropInFiles returns the lasting place of a unit's drop-in, and the one for a read-only /etc.
func (d *Driver) dropInFiles(unit string) []string {
	return []string{filepath.Join(d.UnitDir, unit+".d", DropInName), filepath.Join(d.SystemdDir, unit+".d", DropInName)}
}

func (d *Driver) presentDropIns() (present []string) {
	holds := filepath.Join(d.SystemdDir, "*.d", "quorate-hold+*.conf") // of version 0.3.0, which would keep a unit from starting
	for _, pattern := range append(d.dropInFiles("*"), holds) {
		files, _ := filepath.Glob(pattern) // the pattern is valid
		present = append(present, files...)
	}
	return present
}

// readDropIn returns the resource and the permits in a unit's drop-in. By these files the guard and
// single commands know as much about the other resources as the daemon does.
func (d *Driver) readDropIn(unit string) (drop dropIn) {
	for _, file := range d.dropInFiles(unit) {
		text, err := os.ReadFile(file)
		if err != nil {
			continue
		}
		for line := range strings.SplitSeq(string(text), "\n") {
			if id, ok := strings.CutPrefix(line, resourceKey); ok {
				drop.resource = id
			} else if strings.HasPrefix(line, permitKey) {
				drop.permits = append(drop.permits, filepath.Base(line))
			}
		}
		break
	}
	return drop
}

// configuredUnits is what the executor knows of units. It keeps their drop-ins in step with the configuration.
type configuredUnits struct {
	list  atomic.Pointer[[]lrmcore.Unit]
	stale atomic.Bool
	// statusWorks has, by unit, the start time of the last run in which its init script has reported it as running.
	statusWorks sync.Map
	// mu is held while drop-ins are written, and guards what follows.
	mu            sync.Mutex
	inMaintenance []string
	reloadOwed    bool
}

// Configure takes the configured resources, and reports whether their drop-ins are being written anew. It does not block.
func (d *Driver) Configure(units []lrmcore.Unit) bool {
	if old := d.config.list.Swap(&units); old != nil && reflect.DeepEqual(*old, units) || !d.hasSystemd() {
		return false
	}
	d.refreshDropIns(0)
	return true
}

func (d *Driver) hasSystemd() bool {
	_, err := os.Stat(d.SystemdDir)
	return err == nil
}

// refreshDropIns has the drop-ins written after a pause, and again until that succeeds.
func (d *Driver) refreshDropIns(pause time.Duration) {
	d.config.stale.Store(true)
	go func() {
		for said := false; ; pause = min(2*pause+time.Second/2, 30*time.Second) {
			select {
			case <-d.Closed:
				return
			case <-time.After(pause):
			}
			if d.DeadlineRuns.Load() { // systemd answers no stop during a reload
				continue
			}
			if err := d.syncDropIns(); err != nil && !said {
				said = true
				d.Logger.Warn(fmt.Sprintf("systemd may start the cluster's units by itself until this is mended: %v", err))
			}
			if !d.config.stale.Load() {
				return
			}
		}
	}()
}

// syncDropIns brings the drop-ins up to date, unless they are.
func (d *Driver) syncDropIns() error {
	d.config.mu.Lock()
	defer d.config.mu.Unlock()
	units := d.config.list.Load()
	if units == nil || !d.config.stale.Swap(false) {
		return nil
	}
	present := d.presentDropIns()
	if len(*units)+len(present) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()

	err := d.withSystemd(ctx, func(b *bus) error {
		wanted, err := d.wantedDropIns(ctx, b, *units)
		if err != nil {
			return err
		}
		if len(wanted) > 0 { // a failure shows at its start
			_, _ = writeIfNew(filepath.Join(d.SystemdDir, shutdownTarget), shutdownTargetText)
		}
		wrote, err := d.writeDropIns(wanted, present)
		if wrote || d.config.reloadOwed {
			failure := b.reload(ctx)
			d.config.reloadOwed, err = failure != nil, errors.Join(err, failure)
		}
		if len(wanted) > 0 {
			err = errors.Join(err, b.startShutdownTarget(ctx))
		}
		return err
	})
	if err != nil {
		d.config.stale.Store(true)
	}
	return err
}

// wantedDropIns returns the drop-ins by unit. It also sets the permits of maintenance.
func (d *Driver) wantedDropIns(ctx context.Context, b *bus, units []lrmcore.Unit) (map[string]*dropIn, error) {
	wanted, withParts := map[string]*dropIn{}, map[string]*lrmcore.Op{}
	lifted := map[string]bool{}
	for i := range units {
		op := &units[i].Op
		name := d.systemdName(op)
		if name == "" {
			continue
		}
		all, err := b.properties(ctx, name, systemdUnit, "Id", "FragmentPath")
		unit := all.text("Id")
		if isBusError(err, invalidArgs) || errors.Is(err, proc.ErrNotFound) || err == nil && isFilesystem(op) && all.text("FragmentPath") == "" {
			continue // systemd has no way to start it
		} else if err != nil {
			return nil, err
		}
		drop := cmp.Or(wanted[unit], &dropIn{resource: op.Resource, ordered: !isFilesystem(op), monitored: d.Scripts.Resolved(op).Class == "systemd", sessions: op.KeepsProcesses(), maintenance: op.Unmanaged})
		if wanted[unit] = drop; op.Shared {
			continue
		}
		drop.permits = lrmcore.Added(drop.permits, name)
		if !isFilesystem(op) {
			withParts[unit] = op
		}
		// A start that has been queued since the boot is not the administrator's.
		if job, _ := b.jobType(ctx, unit); op.Unmanaged && job == "start" && !d.permitted(name, forMaintenance) {
			d.config.stale.Store(true)
		} else if op.Unmanaged {
			lifted[name] = true
		}
	}
	if err := d.permitMaintenance(lifted); err != nil {
		return nil, err
	}
	for unit, op := range withParts {
		t, err := b.tiesOf(ctx, unit, func(other string) bool { return wanted[other] != nil && wanted[other].resource != "" }, true)
		if err != nil {
			return nil, err
		}
		for _, part := range t.parts {
			wanted[part] = cmp.Or(wanted[part], &dropIn{ordered: true, sessions: op.KeepsProcesses(), maintenance: op.Unmanaged})
			wanted[part].permits = lrmcore.Added(wanted[part].permits, wanted[unit].permits...)
			slices.Sort(wanted[part].permits)
		}
	}
	return wanted, nil
}

// writeDropIns writes the wanted drop-ins and removes the other files. It reports whether anything has changed.
func (d *Driver) writeDropIns(wanted map[string]*dropIn, others []string) (changed bool, failure error) {
	d.config.inMaintenance = nil
	for unit, drop := range wanted {
		var err error
		for _, file := range d.dropInFiles(unit) {
			var wrote bool
			if wrote, err = writeIfNew(file, drop.text(unit, d.permitDir())); err != nil {
				continue
			}
			if wrote && !strings.HasPrefix(file, d.UnitDir) {
				d.Logger.Warn(fmt.Sprintf("%s cannot be written, so nothing keeps %s from starting at boot: disable it", d.UnitDir, unit))
			}
			if drop.maintenance {
				d.config.inMaintenance = append(d.config.inMaintenance, file)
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
	if errors.Is(err, proc.ErrNotFound) { // systemd has read of it in a drop-in before it had a file
		err = b.reload(ctx)
	}
	if err != nil || s.running() {
		return err
	}
	return b.call(ctx, "StartUnit", shutdownTarget, "ignore-dependencies") // it must not wait for the units before it
}

// HandOver removes the drop-ins of resources in maintenance if the daemon is not enabled.
// That is how a node passes to another cluster manager, which must be able to start them after a reboot.
func (d *Driver) HandOver() {
	enabled, _ := filepath.Glob(filepath.Join(d.UnitDir, "*.wants", "quorate.service")) // the pattern is valid
	if units := d.config.list.Load(); len(enabled) > 0 || units == nil || !slices.ContainsFunc(*units, func(u lrmcore.Unit) bool { return u.Op.Unmanaged }) {
		return
	}
	d.config.mu.Lock()
	defer d.config.mu.Unlock()
	d.config.list.Store(nil)
	for _, file := range d.config.inMaintenance {
		if err := removeWithDirectory(file); err != nil {
			d.Logger.Warn(fmt.Sprintf("only Quorate can start its unit after a reboot: %v", err))
		}
	}
}
