package mount

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm/lrmcore"
)

// Observe asks the kernel about a file system. If it is present, the text says in what way.
func (d *Driver) Observe(ctx context.Context, op *lrmcore.Op) (lrmcore.Observation, string) {
	if dir, err := d.mountOf(op).Dir(); err != nil {
		return lrmcore.Present, "the table of mounts cannot be read: " + err.Error()
	} else if dir != "" {
		return lrmcore.Present, "it is mounted on " + dir
	}
	seen, how := d.observeDevice(ctx, op)
	// In maintenance it may have been mounted again, under the same name from another device.
	_, unchanged := d.onFirstDevice.Load(op.Resource)
	if now, ok := agents.DeviceOf(op.Params); ok && !unchanged && lrmcore.IsMount(op) && seen != lrmcore.Present && op.Device != "" && now.Path() != op.Device {
		renamed := *op
		renamed.Device = ""
		if other, text := d.observeDevice(ctx, &renamed); other == lrmcore.Present {
			return other, text
		}
	}
	return seen, how
}

// BeforeUnmount notes whether a file system is still mounted from the device of its start. Then it does
// not matter where its name leads now, as to a snapshot with the same UUID.
func (d *Driver) BeforeUnmount(op *lrmcore.Op) {
	if !lrmcore.IsMount(op) || op.Device == "" || agents.MountOf(op.Params) == "" {
		return
	}
	if dev, ok := mountedDevice(op); ok && dev.MountedOn(cmp.Or(op.Params["directory"], op.Params["2"])) {
		d.onFirstDevice.Store(op.Resource, true)
	} else {
		d.onFirstDevice.Delete(op.Resource)
	}
}

func (d *Driver) observeDevice(ctx context.Context, op *lrmcore.Op) (lrmcore.Observation, string) {
	dev, ok := d.DeviceOf(op)
	if !ok {
		return lrmcore.Unobserved, ""
	}
	answer := make(chan error, 1)
	go func() { answer <- dev.Free() }() // an open may hang on stalled storage
	select {
	case err := <-answer:
		switch {
		case err == nil:
			return lrmcore.DeviceFree, ""
		case errors.Is(err, agents.ErrDeviceBusy):
			return lrmcore.Present, err.Error()
		}
		return lrmcore.Unobserved, ""
	case <-ctx.Done():
		return lrmcore.Present, "its device does not answer"
	}
}

// DeviceOf returns the block device of a file system that has run here, unless another
// resource of this node is on it too.
func (d *Driver) DeviceOf(op *lrmcore.Op) (agents.Device, bool) {
	if !mayHoldDevice(op) || op.NeverRan {
		return agents.Device{}, false
	}
	dev, ok := mountedDevice(op)
	return dev, ok && !slices.ContainsFunc(d.Journal.ActiveOps(), func(other *lrmcore.Op) bool {
		if _, stopped := d.unmounted.Load(other.Resource); stopped || other.Resource == op.Resource || !mayHoldDevice(other) {
			return false
		}
		if lrmcore.IsMount(op) && directoryOf(op) != "" && directoryOf(other) == directoryOf(op) { // the same mount under a former name
			return false
		}
		theirs, ok := mountedDevice(other)
		return ok && theirs == dev
	})
}

// mountOf returns the mount that a file system had when it was started or found, unless another resource has it now.
func (d *Driver) mountOf(op *lrmcore.Op) agents.Mount {
	if op.Mount == "" || slices.ContainsFunc(d.Journal.ActiveOps(), func(other *lrmcore.Op) bool {
		_, stopped := d.unmounted.Load(other.Resource)
		return !stopped && other.Resource != op.Resource && other.Mount == op.Mount
	}) {
		return ""
	}
	return op.Mount
}

func mountedDevice(op *lrmcore.Op) (agents.Device, bool) {
	if op.Device != "" {
		return agents.DeviceOf(map[string]string{"device": op.Device})
	}
	return agents.DeviceOf(op.Params)
}

// NoteMounted notes the mount and the device of a file system that was started or found.
func (d *Driver) NoteMounted(op *lrmcore.Op) {
	d.unmounted.Delete(op.Resource)
	d.onFirstDevice.Delete(op.Resource)
	op.Mount = agents.MountOf(op.Params)
	if dev, ok := agents.DeviceOf(op.Params); ok {
		op.Device = dev.Path()
	}
}

// BeforeStart forgets that a resource was unmounted.
func (d *Driver) BeforeStart(resource string) { d.unmounted.Delete(resource) }

// Remains describes a mount or a use of a device that the stop of a resource would have ended, or returns "".
func (d *Driver) Remains(op *lrmcore.Op) string {
	if dir, _ := d.mountOf(op).Dir(); dir != "" {
		return "it is mounted on " + dir
	}
	for _, part := range UnitDevices(op) {
		if dev, ok := d.DeviceOf(part); ok {
			if use := dev.Use(); use != "" {
				return use
			}
		}
	}
	return ""
}

// mayHoldDevice reports whether the release of a resource may have to free a block device.
func mayHoldDevice(op *lrmcore.Op) bool { return lrmcore.IsMount(op) || op.Device != "" }

// UnitDevices returns an operation for each device that a stopped unit must have freed. A mount
// that is still in place is left out: the state of its unit tells whether it had to go.
func UnitDevices(op *lrmcore.Op) (each []*lrmcore.Op) {
	if op.Device != "" {
		each = append(each, op)
	}
	for _, path := range slices.Sorted(maps.Keys(op.Devices)) {
		part := &lrmcore.Op{Resource: op.Resource, Device: path}
		if dev, ok := mountedDevice(part); !ok || !dev.MountedOn(op.Devices[path]) {
			each = append(each, part)
		}
	}
	return each
}

// ObserveDevices corrects what systemd says of a unit: it calls a mount stopped that another namespace still writes to.
func (d *Driver) ObserveDevices(ctx context.Context, op *lrmcore.Op, seen lrmcore.Observation) (lrmcore.Observation, string) {
	for _, part := range UnitDevices(op) {
		if device, how := d.observeDevice(ctx, part); device == lrmcore.Present {
			return lrmcore.Present, how
		} else if _, has := d.DeviceOf(part); has && device == lrmcore.Unobserved || lostImage(part) {
			seen = lrmcore.Unobserved // it may still be flushing, so only a stop is proof
		}
	}
	return seen, ""
}

// lostImage reports whether a mounted image file can no longer be found. Unlike a block device
// that is gone, it may have been renamed and still be written to.
func lostImage(op *lrmcore.Op) bool {
	_, found := mountedDevice(op)
	return !found && !strings.HasPrefix(op.Device, "/dev/")
}

// userSearch bounds one search for the users of a file system.
const userSearch = time.Second

// MayServeOthers reports whether a file system is seen to have users, and these may belong to another resource.
func (d *Driver) MayServeOthers(ctx context.Context, op lrmcore.Op) bool {
	if !slices.ContainsFunc(d.Journal.ActiveOps(), func(other *lrmcore.Op) bool {
		return other.Resource != op.Resource && other.Class != "stonith" && other.Device == "" && !agents.IsAddress(other.Class, other.Provider, other.Type)
	}) {
		return false
	}
	used := make(chan bool, 1)
	go func() { // stalled storage may not answer
		if dev, ok := d.DeviceOf(&op); ok {
			used <- dev.HasUsers()
		} else {
			used <- d.mountOf(&op).HasUsers()
		}
	}()
	select {
	case answer := <-used:
		return answer
	case <-time.After(userSearch):
		return true
	case <-ctx.Done():
		return false
	}
}
