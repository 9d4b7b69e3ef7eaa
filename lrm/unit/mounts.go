package unit

import (
	"context"
	"fmt"
	"strings"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/mount"
)

// IsMount reports whether a unit is a mount.
func IsMount(unit string) bool { return strings.HasSuffix(unit, ".mount") }

// mountParams describes a mount unit by the parameters of a Filesystem. Once it is mounted,
// systemd answers from the kernel's table, where a bind mount looks like one of the whole device.
func (b *bus) mountParams(ctx context.Context, unit string) (map[string]string, error) {
	all, err := b.properties(ctx, unit, systemdName+".Mount", "What", "Where", "Options")
	params := map[string]string{}
	for name, property := range map[string]string{"device": "What", "directory": "Where", "options": "Options"} {
		params[name], _ = all[property].Value().(string)
	}
	return params, err
}

// startMountUnit starts a mount unit that is stopped, and notes its device.
func (d *Driver) startMountUnit(ctx context.Context, b *bus, r lrmcore.Result, unit string) (lrmcore.Result, error) {
	params, err := b.mountParams(ctx, unit)
	if err != nil {
		return r, err
	}
	r, err = d.startUnit(ctx, b, r, unit)
	if dev, ok := agents.DeviceOf(params); ok {
		r.Op.Device = dev.Path()
	}
	return r, err
}

// unmountUnit kills the users of a mount unit's file system and unmounts it, as for a Filesystem.
func (d *Driver) unmountUnit(ctx context.Context, b *bus, of *lrmcore.Op, unit string) {
	params, err := b.mountParams(ctx, unit)
	op := lrmcore.Op{Resource: of.Resource, Class: "ocf", Provider: "quorate", Type: "Filesystem", Params: map[string]string{"directory": params["directory"]}}
	if rel, can := d.Mounts.Releaser(&op); can && err == nil {
		d.RecordWrapperStops(ctx)
		err = rel.Release(d.Mounts.ForceEnv(&op))
	}
	for _, part := range mount.UnitDevices(of) {
		if dev, ok := d.Mounts.DeviceOf(part); ok {
			dev.Unmount(d.Mounts.ForceEnv(&op))
		}
	}
	if err != nil {
		d.Logger.Warn(fmt.Sprintf("unmounting the unit %s: %v", unit, err))
	}
}

// noteDevices adds the devices of the mounts among some units to [Op.Devices].
func (b *bus) noteDevices(ctx context.Context, op *lrmcore.Op, units []string) error {
	for _, unit := range units {
		if !IsMount(unit) {
			continue
		}
		params, err := b.mountParams(ctx, unit)
		if err != nil {
			return err
		}
		if dev, ok := agents.DeviceAt(params["directory"]); ok && dev.Path() != op.Device && op.Params["CRM_meta_clone"] == "" {
			op.AddDevices(map[string]string{dev.Path(): params["directory"]})
		}
	}
	return nil
}
