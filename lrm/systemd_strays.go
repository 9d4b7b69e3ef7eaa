package lrm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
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
		units, err := l.inactiveWhole(ctx, b, op, unit)
		for _, u := range units {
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

// findRunningPart overrules a monitor that has found an umbrella unit inactive while one of its parts runs,
// as a PostgreSQL instance does after pg_ctlcluster.
func (l *LRM) findRunningPart(ctx context.Context, r *Result) {
	op := &r.Op
	if op.Name != "monitor" || op.Shared || r.Status != Done || r.RC != NotRunning {
		return
	}
	unit := cmp.Or(l.unitOf(op), l.scriptUnit(op))
	if unit == "" {
		return
	}
	l.duringMonitor(ctx, op, func(ctx context.Context, b *bus) error {
		units, err := l.inactiveWhole(ctx, b, op, unit)
		found, complete := "", true
		for _, part := range units[min(1, len(units)):] {
			if path.Ext(part) != ".service" {
				continue
			}
			s, err := b.state(ctx, part)
			if complete = complete && s.running(); err == nil && !s.stopped() {
				found = part
			}
		}
		if found != "" {
			r.RC, r.ExitReason, op.Unit = OK, fmt.Sprintf("unit %s is inactive, but its part %s runs", unit, found), unit
			if !complete && !probe(op) {
				r.RC = ErrGeneric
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

// inactiveWhole returns a resource's unit if it is inactive, followed by the parts that it starts and stops
// if it is an umbrella: a target or a RemainAfterExit= service, whose work they do. Other parts may be mere helpers.
func (l *LRM) inactiveWhole(ctx context.Context, b *bus, op *Op, unit string) ([]string, error) {
	b.manager.CallWithContext(ctx, systemdManager+".RefUnit", 0, unit) // as in parts
	if s, err := b.state(ctx, unit); err != nil || !s.stopped() {
		return nil, err
	}
	units := []string{unit}
	if path.Ext(unit) == ".service" {
		all, err := b.properties(ctx, unit, systemdName+".Service", "RemainAfterExit")
		if remains, _ := all["RemainAfterExit"].Value().(bool); !remains {
			return units, err
		}
	} else if path.Ext(unit) != ".target" {
		return units, nil
	}
	for i := 0; i < len(units); i++ {
		stopped, err := b.related(ctx, units[i], "ConsistsOf", "PropagatesStopTo")
		started, startErr := b.related(ctx, units[i], "Wants", "Requires", "BindsTo", "Upholds")
		if err := cmp.Or(err, startErr); err != nil {
			return units, err
		}
		for _, part := range stopped {
			if slices.Contains(started, part) && !slices.Contains(units, part) && !l.servesAnother(ctx, b, op, part, units) {
				units = append(units, part)
			}
		}
	}
	return units, nil
}

// servesAnother reports whether a part of some units is or may be another resource, or in use beyond them.
func (l *LRM) servesAnother(ctx context.Context, b *bus, op *Op, part string, wholes []string) bool {
	if l.cfg.UnitOwners != nil {
		if owner, err := b.ownerOf(ctx, part, wholes[0], l.cfg.UnitOwners(op.Resource)); err != nil || owner.Resource != "" {
			return true
		}
	}
	user, err := b.firstActive(ctx, part, wholes, "PartOf")
	others, _ := b.related(ctx, part, "WantedBy", "TriggeredBy") // an error would have come above too
	return err != nil || user != "" || slices.ContainsFunc(append(others, part), func(u string) bool { return !slices.Contains(wholes, u) && l.runsAsResource(u) }) ||
		l.neededBeyond(ctx, b, part, wholes)
}
