package lrm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/lrm/core"
)

// Only the cluster starts its units: the drop-in makes systemd skip a start unless the resource's directory
// has a permit. Permits are files below /run, so none outlasts a reboot, and changing one needs no reload.

// permitReason is the name of a permit.
type permitReason string

const (
	forCluster     permitReason = "started"
	forMaintenance permitReason = "maintenance"
)

// permitDir is named so that systemd's message about the unmet condition explains itself.
func (l *LRM) permitDir() string {
	return filepath.Join(filepath.Dir(l.cfg.SystemdDir), "only-quorate-starts")
}

func isFilesystem(op *Op) bool { return op.Type == "Filesystem" }

// systemdName returns the name by which systemd could start a resource, or "". It may be an alias.
func (l *LRM) systemdName(op *Op) string {
	if l.resolved(op).Class == "systemd" {
		return unitName(op.Type)
	}
	if dir := cmp.Or(op.Params["directory"], op.Params["2"]); isFilesystem(op) && filepath.IsAbs(dir) && filepath.Clean(dir) != "/" {
		return escapePath(filepath.Clean(dir)) + ".mount"
	}
	_, unit := l.initScript(op) // at boot systemd also starts one that does not hand its actions over
	return cmp.Or(unit, op.Unit)
}

func (l *LRM) permitted(name string, why permitReason) bool {
	_, err := os.Stat(filepath.Join(l.permitDir(), name, string(why)))
	return err == nil
}

func (l *LRM) permit(name string, why permitReason) error {
	dir := filepath.Join(l.permitDir(), name)
	return errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(filepath.Join(dir, string(why)), nil, 0o644))
}

func (l *LRM) revoke(name string, why permitReason) {
	if err := os.Remove(filepath.Join(l.permitDir(), name, string(why))); err != nil && l.permitted(name, why) {
		l.cfg.Logger.Error(fmt.Sprintf("systemd can still start %s on this node: %v", name, err))
	}
}

// permitMaintenance leaves the permit of maintenance to exactly some names.
func (l *LRM) permitMaintenance(names map[string]bool) (err error) {
	entries, _ := os.ReadDir(l.permitDir()) // there may be none yet
	for _, e := range entries {
		if !names[e.Name()] {
			l.revoke(e.Name(), forMaintenance)
		}
	}
	for name := range names {
		err = errors.Join(err, l.permit(name, forMaintenance))
	}
	return err
}

// setPermit tells systemd whether this node holds a resource. A file system is mounted without systemd, and gets no permit.
func (l *LRM) setPermit(op *Op, held bool) error {
	name := l.systemdName(op)
	switch {
	case name == "" || isFilesystem(op) || !l.hasSystemd():
	case held:
		return l.permit(name, forCluster)
	default:
		l.revoke(name, forCluster)
	}
	return nil
}

// permitInherited lets the units that an earlier daemon has started be restarted, as by the upgrade of a package.
func (l *LRM) permitInherited() {
	for _, left := range l.leftovers {
		if left.Active && !left.InFlight && !left.Op.StopFailed {
			_ = l.setPermit(&left.Op, true) // its probe tries again
		}
	}
}

// awaitDropIns gives the drop-ins a part of an operation's time. A probe's "not running" must stay true, and a start needs its settings.
func (l *LRM) awaitDropIns(ctx context.Context, op *Op) {
	if l.units.list.Load() == nil || op.Name != "start" && !core.IsProbe(op) || l.systemdName(op) == "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, op.Timeout/2)
	defer cancel()
	attempt(ctx, l.syncDropIns) // refreshDropIns reports a failure
}

// heldByAnother reports whether a part of a resource is also one of another resource that this node holds. It stops with the last.
func (l *LRM) heldByAnother(op *Op, part string) bool {
	d, own := l.readDropIn(part), l.systemdName(op)
	return d.resource == "" && slices.ContainsFunc(d.permits, func(name string) bool { return name != own && l.permitted(name, forCluster) })
}
