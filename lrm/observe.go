package lrm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm/core"
)

// observePause is the time between two observations of a resource that is still present.
const observePause = 20 * time.Millisecond

// observe asks the kernel or systemd about a file system or a unit. If it is present, the
// text says in what way.
func (l *LRM) observe(ctx context.Context, op *Op) (Observation, string) {
	if l.unitOf(op) != "" {
		seen, how := l.observeUnit(ctx, op)
		if seen != Present {
			return l.observeUnitDevices(ctx, op, seen)
		}
		return seen, how
	}
	if dir, err := l.mountOf(op).Dir(); err != nil {
		return Present, "the table of mounts cannot be read: " + err.Error()
	} else if dir != "" {
		return Present, "it is mounted on " + dir
	}
	seen, how := l.observeDevice(ctx, op)
	// In maintenance it may have been mounted again, under the same name from another device.
	_, unchanged := l.onFirstDevice.Load(op.Resource)
	if now, ok := agents.DeviceOf(op.Params); ok && !unchanged && core.IsMount(op) && seen != Present && op.Device != "" && now.Path() != op.Device {
		renamed := *op
		renamed.Device = ""
		if other, text := l.observeDevice(ctx, &renamed); other == Present {
			return other, text
		}
	}
	return seen, how
}

// beforeUnmount notes whether a file system is still mounted from the device of its start. Then it does
// not matter where its name leads now, as to a snapshot with the same UUID.
func (l *LRM) beforeUnmount(op *Op) {
	if !core.IsMount(op) || op.Device == "" || agents.MountOf(op.Params) == "" {
		return
	}
	if dev, ok := mountedDevice(op); ok && dev.MountedOn(cmp.Or(op.Params["directory"], op.Params["2"])) {
		l.onFirstDevice.Store(op.Resource, true)
	} else {
		l.onFirstDevice.Delete(op.Resource)
	}
}

func (l *LRM) observeDevice(ctx context.Context, op *Op) (Observation, string) {
	dev, ok := l.deviceOf(op)
	if !ok {
		return Unobserved, ""
	}
	answer := make(chan error, 1)
	go func() { answer <- dev.Free() }() // an open may hang on stalled storage
	select {
	case err := <-answer:
		switch {
		case err == nil:
			return DeviceFree, ""
		case errors.Is(err, agents.ErrDeviceBusy):
			return Present, err.Error()
		}
		return Unobserved, ""
	case <-ctx.Done():
		return Present, "its device does not answer"
	}
}

// deviceOf returns the block device of a file system that has run here, unless another
// resource of this node is on it too.
func (l *LRM) deviceOf(op *Op) (agents.Device, bool) {
	if !mayHoldDevice(op) || op.NeverRan {
		return agents.Device{}, false
	}
	dev, ok := mountedDevice(op)
	return dev, ok && !slices.ContainsFunc(l.journal.ActiveOps(), func(other *Op) bool {
		if _, stopped := l.unmounted.Load(other.Resource); stopped || other.Resource == op.Resource || !mayHoldDevice(other) {
			return false
		}
		if core.IsMount(op) && directoryOf(op) != "" && directoryOf(other) == directoryOf(op) { // the same mount under a former name
			return false
		}
		theirs, ok := mountedDevice(other)
		return ok && theirs == dev
	})
}

// mountOf returns the mount that a file system had when it was started or found, unless another resource has it now.
func (l *LRM) mountOf(op *Op) agents.Mount {
	if op.Mount == "" || slices.ContainsFunc(l.journal.ActiveOps(), func(other *Op) bool {
		_, stopped := l.unmounted.Load(other.Resource)
		return !stopped && other.Resource != op.Resource && other.Mount == op.Mount
	}) {
		return ""
	}
	return op.Mount
}

func mountedDevice(op *Op) (agents.Device, bool) {
	if op.Device != "" {
		return agents.DeviceOf(map[string]string{"device": op.Device})
	}
	return agents.DeviceOf(op.Params)
}

// awaitGone observes a resource until it is no longer present, or ctx ends.
func (l *LRM) awaitGone(ctx context.Context, op *Op) (seen Observation, how string) {
	for {
		next, text := l.observe(ctx, op)
		if seen == Present && ctx.Err() != nil && next <= Present {
			return seen, how // an observation that was interrupted says less than the one before
		}
		if seen, how = next, text; seen != Present {
			return seen, how
		}
		select {
		case <-ctx.Done():
			return seen, how
		case <-time.After(observePause):
		}
	}
}

// checkStop compares the result of a stop with what can be observed. An agent's umount
// succeeds although a bind mount remains, and systemctl although processes do.
func (l *LRM) checkStop(ctx context.Context, r *Result, older []int) {
	op := &r.Op
	if r.Succeeded() && mayHoldDevice(op) { // before the device is looked at, so that two stops cannot each leave that to the other
		l.unmounted.Store(op.Resource, true)
		l.unmountMissed(ctx, op)
	}
	for _, part := range unitDevices(op) {
		if part != op && r.Succeeded() {
			l.unmountMissed(ctx, part)
		}
	}
	if r.Succeeded() {
		if left := l.endContainers(ctx, op, agentContainers(op), false); left != "" {
			r.RC, r.Seen, r.ExitReason = ErrGeneric, Present, left
		}
	}
	l.endScript(ctx, r, older)
	switch {
	case !r.Succeeded():
		if op.NeverRan && op.StartRC != 0 && len(l.processesOf(op.Resource)) > 0 {
			op.NeverRan = false // its failed start has left something running
		}
	case agents.Understood(op.Class, op.Provider, op.Type, op.Params):
		if op.StopKilled {
			r.Seen, r.ExitReason = l.removeAddress(op)
		}
	case op.StopKilled || op.Device != "" || len(op.Devices) > 0 || l.unitOf(op) == "": // the stop of a unit has looked already
		if r.Seen, r.ExitReason = l.awaitGone(ctx, op); r.Seen == Present {
			r.RC, r.ExitReason = ErrGeneric, fmt.Sprintf("the stop of %s has succeeded, but %s", op.Resource, r.ExitReason)
		}
	}
	if r.Succeeded() && r.Seen == Unobserved && l.isScriptService(op) && !op.KeepsProcesses() {
		r.Seen = CgroupEmpty
	}
}

// mostOf is when nine tenths of the time that a stop has left are over.
func mostOf(ctx context.Context) time.Time {
	if deadline, ok := ctx.Deadline(); ok {
		return deadline.Add(-time.Until(deadline) / 10)
	}
	return time.Now().Add(core.LeastStopTimeout)
}

// withProcesses are the built-in agents, and the scripts of the same names, that start a
// daemon. The others only change settings of the kernel or files.
var withProcesses = []string{"anything", "apache", "httpd", "ldirectord", "mon", "mysql", "pgsqlms"}

func mayHaveProcesses(op *Op) bool {
	_, builtin := agents.Lookup("ocf", "quorate", op.Type)
	return op.Class != "stonith" && op.Provider != "pacemaker" && (!builtin || op.Class == "systemd" || slices.Contains(withProcesses, op.Type))
}

// noteReach notes in the result of a start or probe how force can reach the service.
func (l *LRM) noteReach(ctx context.Context, op *Op) {
	if core.IsMount(op) {
		l.unmounted.Delete(op.Resource)
		l.onFirstDevice.Delete(op.Resource)
		op.Mount = agents.MountOf(op.Params)
		go l.keepMountedAtShutdown(*op)
		if dev, ok := agents.DeviceOf(op.Params); ok {
			op.Device = dev.Path()
		}
	}
	if !mayHaveProcesses(op) {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*killWait)
	defer cancel()
	if l.unitOf(op) != "" {
		op.Unreachable = !l.canForceUnit(ctx, op)
	} else {
		op.Unreachable = l.scriptOutOfReach(op)
		l.watchCgroup(op.Resource)
	}
}
