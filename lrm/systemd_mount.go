package lrm

import (
	"context"
	"fmt"
	"strings"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm/core"
)

func isMountUnit(unit string) bool { return strings.HasSuffix(unit, ".mount") }

// mayHoldDevice reports whether the release of a resource may have to free a block device.
func mayHoldDevice(op *Op) bool { return core.IsMount(op) || op.Device != "" }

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
func (l *LRM) startMountUnit(ctx context.Context, b *bus, r Result, unit string) (Result, error) {
	params, err := b.mountParams(ctx, unit)
	if err != nil {
		return r, err
	}
	r, err = l.startUnit(ctx, b, r, unit)
	if dev, ok := agents.DeviceOf(params); ok {
		r.Op.Device = dev.Path()
	}
	return r, err
}

// unmountUnit kills the users of a mount unit's file system and unmounts it, as for a Filesystem.
func (l *LRM) unmountUnit(ctx context.Context, b *bus, of *Op, unit string) {
	params, err := b.mountParams(ctx, unit)
	op := Op{Resource: of.Resource, Class: "ocf", Provider: "quorate", Type: "Filesystem", Params: map[string]string{"directory": params["directory"]}}
	if rel, can := l.releaser(&op); can && err == nil {
		l.recordWrapperStops(ctx)
		err = rel.Release(l.forceEnv(&op))
	}
	for _, part := range unitDevices(of) {
		if dev, ok := l.deviceOf(part); ok {
			dev.Unmount(l.forceEnv(&op))
		}
	}
	if err != nil {
		l.cfg.Logger.Warn(fmt.Sprintf("unmounting the unit %s: %v", unit, err))
	}
}
