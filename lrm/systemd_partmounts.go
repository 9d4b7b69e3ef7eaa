package lrm

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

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
			op.addDevices(map[string]string{dev.Path(): params["directory"]})
		}
	}
	return nil
}

// forbidLazyUnmount turns LazyUnmount= off in the mounts among some units, or their users could not be found.
func (l *LRM) forbidLazyUnmount(ctx context.Context, b *bus, units []string) {
	for _, unit := range units {
		if !isMountUnit(unit) || l.isTaken(unit) {
			continue
		}
		all, err := b.properties(ctx, unit, systemdName+".Mount", "LazyUnmount")
		if all["LazyUnmount"].Value() == true {
			err = l.setDropIn(ctx, b, unit, noLazyUnmount)
		}
		if err != nil { // the device still has to be free
			l.cfg.Logger.Warn(fmt.Sprintf("%s may be unmounted lazily: %v", unit, err))
		}
	}
}

// addDevices reports whether that has changed anything.
func (op *Op) addDevices(devices map[string]string) bool {
	all := map[string]string{} // copies of the operation share the former
	maps.Copy(all, op.Devices)
	maps.Copy(all, devices)
	if maps.Equal(all, op.Devices) {
		return false
	}
	op.Devices = all
	return true
}

// unitDevices returns an operation for each device that a stopped unit must have freed. A mount
// that is still in place is left out: the state of its unit tells whether it had to go.
func unitDevices(op *Op) (each []*Op) {
	if op.Device != "" {
		each = append(each, op)
	}
	for _, path := range slices.Sorted(maps.Keys(op.Devices)) {
		part := &Op{Resource: op.Resource, Device: path}
		if dev, ok := mountedDevice(part); ok && !dev.MountedOn(op.Devices[path]) {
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
		} else if _, has := l.deviceOf(part); has && device == Unobserved {
			seen = Unobserved // it may still be flushing, so only a stop is proof
		}
	}
	return seen, ""
}

// awaitParts waits until a stopped unit's parts have stopped too. When only mounts are left,
// it kills the users of those that systemd has given up on.
func (l *LRM) awaitParts(ctx context.Context, b *bus, op *Op, unit string) error {
	var forced []string
	for {
		units, err := b.withParts(ctx, unit) // asked anew, because another unit may have come to need a mount
		if err != nil {
			return err
		}
		var left []string
		for _, part := range units {
			if text, err := b.unstopped(ctx, part); err != nil {
				return err
			} else if text != "" {
				left = append(left, part)
			}
		}
		if len(left) == 0 {
			for _, mount := range slices.Compact(forced) { // its failed unmount would pass for an obstacle to the next start
				b.manager.CallWithContext(ctx, systemdManager+".ResetFailedUnit", 0, mount)
			}
			return nil
		}
		if !slices.ContainsFunc(left, func(part string) bool { return !isMountUnit(part) || b.hasJob(ctx, part) }) {
			forced = append(forced, left[0])
			attempt(ctx, func() error { l.unmountUnit(ctx, b, &Op{Resource: op.Resource}, left[0]); return nil })
		}
		time.Sleep(settlePause) // the next call fails when the time is over
	}
}
