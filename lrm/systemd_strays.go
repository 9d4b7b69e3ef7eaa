package lrm

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/godbus/dbus/v5"
)

// stopStrayUnits keeps a resource stopped that the cluster's probe is about to find stopped. A stray unit is
// one that would run it all the same, beside the copy on another node: the resource's unit, if its start
// still waits for another unit as at boot, or a part that systemd starts without it.
func (l *LRM) stopStrayUnits(ctx context.Context, op *Op) {
	if !probe(op) || op.TransitionKey == "" || op.Unmanaged || op.Shared || l.holds(op.Resource) {
		return
	}
	_, atBoot := l.initScript(op) // systemd starts any script, also one that does not hand its actions over
	unit, search := cmp.Or(l.unitOf(op), atBoot), ctx
	if l.resolved(op).Class != "systemd" {
		if _, err := os.Stat(l.cfg.SystemdDir); err != nil || unit == "" && op.Type != "Filesystem" {
			return
		}
		var cancel context.CancelFunc // this probe must not fail because systemd hangs
		search, cancel = context.WithTimeout(ctx, op.Timeout/4)
		defer cancel()
	}
	var strays []string
	_ = l.withSystemd(search, func(b *bus) (err error) { // what it has found until an error is stopped
		if unit == "" {
			unit, err = b.queuedMountAt(search, cmp.Or(op.Params["directory"], op.Params["2"]))
		}
		if unit != "" {
			strays, err = l.strayUnits(search, b, op, unit)
		}
		return err
	})
	for _, stray := range strays {
		l.cfg.Logger.Warn(fmt.Sprintf("systemd starts %s, which belongs to %s, outside the cluster: stopping it; make sure that it is not enabled", stray, op.Resource))
		err := l.withSystemd(ctx, func(b *bus) error {
			_, err := b.job(ctx, "StopUnit", stray)
			return err
		})
		if err != nil {
			l.cfg.Logger.Error(fmt.Sprintf("%s may run beside %s: %v", stray, op.Resource, err))
		}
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

// strayUnits returns the stray units of a resource, if its own unit is stopped.
func (l *LRM) strayUnits(ctx context.Context, b *bus, op *Op, unit string) (strays []string, err error) {
	b.manager.CallWithContext(ctx, systemdManager+".RefUnit", 0, unit) // as in parts
	starts, err := b.willStart(ctx, unit)
	if s, stateErr := b.state(ctx, unit); err != nil || stateErr != nil || !s.stopped() {
		return nil, cmp.Or(err, stateErr)
	}
	if starts {
		strays = append(strays, unit)
	}
	wholes := []string{unit}
	for i := 0; i < len(wholes); i++ {
		parts, err := b.related(ctx, wholes[i], "ConsistsOf")
		if err != nil {
			return strays, err
		}
		for _, part := range parts {
			if slices.Contains(wholes, part) || l.servesAnother(ctx, b, op, part, wholes) {
				continue
			}
			wholes = append(wholes, part)
			if left, _ := b.unstopped(ctx, part); left != "" { // one that is unknown is not stopped blindly
				strays = append(strays, part)
			}
		}
	}
	return strays, nil
}

// servesAnother reports whether a part of some units is or may be another resource, or in use beyond them.
func (l *LRM) servesAnother(ctx context.Context, b *bus, op *Op, part string, wholes []string) bool {
	if l.cfg.UnitOwners != nil {
		if owner, err := b.ownerOf(ctx, part, wholes[0], l.cfg.UnitOwners(op.Resource)); err != nil || owner.Resource != "" {
			return true
		}
	}
	user, err := b.firstActive(ctx, part, wholes, "PartOf")
	return err != nil || user != "" || l.runsAsResource(part) || l.neededBeyond(ctx, b, part, wholes)
}
