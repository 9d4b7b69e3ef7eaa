package lrm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/godbus/dbus/v5"
)

// cancelQueuedStarts keeps a resource stopped that the cluster's probe is about to find stopped. At boot, the
// start of an enabled unit may still wait for another unit, and would then run beside the copy on another node.
func (l *LRM) cancelQueuedStarts(ctx context.Context, op *Op) {
	if !probe(op) || op.TransitionKey == "" || op.Unmanaged || op.Shared || l.holds(op.Resource) {
		return
	}
	_, atBoot := l.initScript(op) // systemd starts any script, also one that does not hand its actions over
	unit := cmp.Or(l.unitOf(op), atBoot)
	if unit == "" && op.Type != "Filesystem" {
		return
	}
	l.duringMonitor(ctx, op, func(ctx context.Context, b *bus) (err error) {
		if unit == "" {
			if unit, err = b.queuedMountAt(ctx, cmp.Or(op.Params["directory"], op.Params["2"])); unit == "" {
				return err
			}
		}
		if s, err := b.state(ctx, unit); err != nil || !s.stopped() {
			return err
		}
		parts, err := l.umbrellaParts(ctx, b, op, unit)
		for _, u := range append([]string{unit}, parts...) {
			if starts, _ := b.willStart(ctx, u); !starts {
				continue
			}
			if s, err := b.state(ctx, u); err == nil && s.stopped() {
				l.cfg.Logger.Warn(fmt.Sprintf("systemd is about to start %s, which belongs to %s, outside the cluster: cancelling that; make sure that it is not enabled", u, op.Resource))
				if _, err := b.job(ctx, "StopUnit", u); err != nil {
					return err
				}
			}
		}
		return err
	})
}

// duringMonitor asks systemd for a probe or monitor. One that does not need systemd itself must not fail because that hangs.
func (l *LRM) duringMonitor(ctx context.Context, op *Op, ask func(context.Context, *bus) error) {
	if l.resolved(op).Class != "systemd" {
		if _, err := os.Stat(l.cfg.SystemdDir); err != nil {
			return
		}
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, op.Timeout/4)
		defer cancel()
	}
	if err := l.withSystemd(ctx, func(b *bus) error { return ask(ctx, b) }); err != nil && !errors.Is(err, ErrNotFound) {
		l.cfg.Logger.Warn(fmt.Sprintf("the monitor of %s does not know what systemd runs or is about to start: %v", op.Resource, err))
	}
}

// holds reports whether the journal has a resource as one that may be active here.
func (l *LRM) holds(resource string) bool {
	return slices.ContainsFunc(l.journal.activeOps(), func(op *Op) bool { return op.Resource == resource })
}

// queuedMountAt returns the mount unit of a directory if it has a job, or "".
func (b *bus) queuedMountAt(ctx context.Context, dir string) (string, error) {
	var jobs []struct {
		ID                uint32
		Unit, Type, State string
		Path, UnitPath    dbus.ObjectPath
	}
	err := b.manager.CallWithContext(ctx, systemdManager+".ListJobs", 0).Store(&jobs)
	for _, job := range jobs {
		if !isMountUnit(job.Unit) {
			continue
		}
		if params, _ := b.mountParams(ctx, job.Unit); params["directory"] == filepath.Clean(dir) {
			return job.Unit, nil
		}
	}
	return "", err
}
