package mount

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
)

// userGrace is how long a process that still uses the device after the agent's stop has between TERM and KILL.
const userGrace = 10 * time.Second

// FinishStop frees the devices of a resource whose stop has succeeded.
func (d *Driver) FinishStop(ctx context.Context, op *lrmcore.Op) {
	if mayHoldDevice(op) { // before the device is looked at, so that two stops cannot each leave that to the other
		d.unmounted.Store(op.Resource, true)
		d.unmountMissed(ctx, op)
	}
	for _, part := range UnitDevices(op) {
		if part != op {
			d.unmountMissed(ctx, part)
		}
	}
}

// Force kills the users of a file system and unmounts it. It reports a failure only
// if there is no device whose state would show it.
func (d *Driver) Force(op *lrmcore.Op, rel agents.Releaser) error {
	err := rel.Release(d.ForceEnv(op))
	if err == nil {
		err = d.mountOf(op).Unmount(d.ForceEnv(op))
	}
	if dev, ok := d.DeviceOf(op); ok {
		dev.Unmount(d.ForceEnv(op))
		return nil
	}
	return err
}

// unmountMissed unmounts what a successful stop has left: the mount itself, if its path now leads
// elsewhere, and all other mounts of its device, in every mount namespace.
func (d *Driver) unmountMissed(ctx context.Context, op *lrmcore.Op) {
	ctx, cancel := context.WithDeadline(ctx, proc.MostOf(ctx)) // the proof needs the rest
	defer cancel()
	mount, env := d.mountOf(op), d.Env(op)
	env.Stderr = &proc.Lines{Each: func(line string) { d.Logger.Info(op.Resource + ": after its stop: " + line) }}
	var killAt time.Time
	if !slices.Contains([]string{"false", "no", "off", "0"}, strings.ToLower(op.Params["force_unmount"])) {
		killAt = time.Now().Add(min(userGrace, time.Until(proc.MostOf(ctx))/2))
		proc.Attempt(ctx, func() error { return mount.Unmount(env) })
	}
	if dev, ok := d.DeviceOf(op); ok {
		proc.Attempt(ctx, func() error { dev.Clear(ctx, env, killAt); return nil })
	}
}
