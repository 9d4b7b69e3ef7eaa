package lrm

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/agents"
)

// noteDevices adds the devices of the mounts among some units to [Op.Devices].
func (b *bus) noteDevices(ctx context.Context, op *Op, units []string) error {
	for _, unit := range units {
		if !isMountUnit(unit) {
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

// unitDevices returns an operation for each device that a stopped unit must have freed. A mount
// that is still in place is left out: the state of its unit tells whether it had to go.
func unitDevices(op *Op) (each []*Op) {
	if op.Device != "" {
		each = append(each, op)
	}
	for _, path := range slices.Sorted(maps.Keys(op.Devices)) {
		part := &Op{Resource: op.Resource, Device: path}
		if dev, ok := mountedDevice(part); !ok || !dev.MountedOn(op.Devices[path]) {
			each = append(each, part)
		}
	}
	return each
}

// observeUnitDevices corrects what systemd says of a unit: it calls a mount stopped that another namespace still writes to.
func (l *LRM) observeUnitDevices(ctx context.Context, op *Op, seen Observation) (Observation, string) {
	for _, part := range unitDevices(op) {
		if device, how := l.observeDevice(ctx, part); device == Present {
			return Present, how
		} else if _, has := l.deviceOf(part); has && device == Unobserved || lostImage(part) {
			seen = Unobserved // it may still be flushing, so only a stop is proof
		}
	}
	return seen, ""
}

// lostImage reports whether a mounted image file can no longer be found. Unlike a block device
// that is gone, it may have been renamed and still be written to.
func lostImage(op *Op) bool {
	_, found := mountedDevice(op)
	return !found && !strings.HasPrefix(op.Device, "/dev/")
}
