package unit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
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
func (d *Driver) permitDir() string {
	return filepath.Join(filepath.Dir(d.SystemdDir), "only-quorate-starts")
}

func isFilesystem(op *lrmcore.Op) bool { return op.Type == "Filesystem" }

// systemdName returns the name by which systemd could start a resource, or "". It may be an alias.
func (d *Driver) systemdName(op *lrmcore.Op) string {
	if d.Scripts.Resolved(op).Class == "systemd" {
		return Name(op.Type)
	}
	if dir := cmp.Or(op.Params["directory"], op.Params["2"]); isFilesystem(op) && filepath.IsAbs(dir) && filepath.Clean(dir) != "/" {
		return escapePath(filepath.Clean(dir)) + ".mount"
	}
	_, unit := d.initScript(op) // at boot systemd also starts one that does not hand its actions over
	return cmp.Or(unit, op.Unit)
}

func (d *Driver) permitted(name string, why permitReason) bool {
	_, err := os.Stat(filepath.Join(d.permitDir(), name, string(why)))
	return err == nil
}

func (d *Driver) permit(name string, why permitReason) error {
	dir := filepath.Join(d.permitDir(), name)
	return errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(filepath.Join(dir, string(why)), nil, 0o644))
}

func (d *Driver) revoke(name string, why permitReason) {
	if err := os.Remove(filepath.Join(d.permitDir(), name, string(why))); err != nil && d.permitted(name, why) {
		d.Logger.Error(fmt.Sprintf("systemd can still start %s on this node: %v", name, err))
	}
}

// permitMaintenance leaves the permit of maintenance to exactly some names.
func (d *Driver) permitMaintenance(names map[string]bool) (err error) {
	entries, _ := os.ReadDir(d.permitDir()) // there may be none yet
	for _, e := range entries {
		if !names[e.Name()] {
			d.revoke(e.Name(), forMaintenance)
		}
	}
	for name := range names {
		err = errors.Join(err, d.permit(name, forMaintenance))
	}
	return err
}

// SetPermit tells systemd whether this node holds a resource. A file system is mounted without systemd, and gets no permit.
func (d *Driver) SetPermit(op *lrmcore.Op, held bool) error {
	name := d.systemdName(op)
	switch {
	case name == "" || isFilesystem(op) || !d.hasSystemd():
	case held:
		return d.permit(name, forCluster)
	default:
		d.revoke(name, forCluster)
	}
	return nil
}

// PermitInherited lets the units that an earlier daemon has started be restarted, as by the upgrade of a package.
func (d *Driver) PermitInherited(leftovers []lrmcore.Leftover) {
	for _, left := range leftovers {
		if left.Active && !left.InFlight && !left.Op.StopFailed {
			_ = d.SetPermit(&left.Op, true) // its probe tries again
		}
	}
}

// awaitDropIns gives the drop-ins a part of an operation's time. A probe's "not running" must stay true, and a start needs its settings.
func (d *Driver) awaitDropIns(ctx context.Context, op *lrmcore.Op) {
	if d.config.list.Load() == nil || op.Name != "start" && !lrmcore.IsProbe(op) || d.systemdName(op) == "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, op.Timeout/2)
	defer cancel()
	proc.Attempt(ctx, d.syncDropIns) // refreshDropIns reports a failure
}

// heldByAnother reports whether a part of a resource is also one of another resource that this node holds. It stops with the last.
func (d *Driver) heldByAnother(op *lrmcore.Op, part string) bool {
	drop, own := d.readDropIn(part), d.systemdName(op)
	return drop.resource == "" && slices.ContainsFunc(drop.permits, func(name string) bool { return name != own && d.permitted(name, forCluster) })
}
