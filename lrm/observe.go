package lrm

import (
	"context"
	"fmt"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
	"github.com/quorate/quorate/lrm/script"
	"github.com/quorate/quorate/lrm/unit"
)

// observe asks the kernel or systemd about a file system or a unit. If it is present, the
// text says in what way.
func (l *LRM) observe(ctx context.Context, op *lrmcore.Op) (lrmcore.Observation, string) {
	if l.units.Of(op) != "" {
		seen, how := l.units.Observe(ctx, op)
		if seen != lrmcore.Present {
			return l.mounts.ObserveDevices(ctx, op, seen)
		}
		return seen, how
	}
	return l.mounts.Observe(ctx, op)
}

// awaitGone observes a resource until it is no longer present, or ctx ends.
func (l *LRM) awaitGone(ctx context.Context, op *lrmcore.Op) (seen lrmcore.Observation, how string) {
	for {
		next, text := l.observe(ctx, op)
		if seen == lrmcore.Present && ctx.Err() != nil && next <= lrmcore.Present {
			return seen, how // an observation that was interrupted says less than the one before
		}
		if seen, how = next, text; seen != lrmcore.Present {
			return seen, how
		}
		select {
		case <-ctx.Done():
			return seen, how
		case <-time.After(proc.ObservePause):
		}
	}
}

// checkStop compares the result of a stop with what can be observed. An agent's umount
// succeeds although a bind mount remains, and systemctl although processes do.
func (l *LRM) checkStop(ctx context.Context, r *lrmcore.Result, older []int) {
	op := &r.Op
	if r.Succeeded() {
		l.mounts.FinishStop(ctx, op)
		if left := l.units.EndContainers(ctx, op, unit.AgentContainers(op), false); left != "" {
			r.RC, r.Seen, r.ExitReason = lrmcore.ErrGeneric, lrmcore.Present, left
		}
	}
	l.scripts.FinishStop(ctx, r, older)
	switch {
	case !r.Succeeded():
		if op.NeverRan && op.StartRC != 0 && len(l.scripts.ProcessesOf(op.Resource)) > 0 {
			op.NeverRan = false // its failed start has left something running
		}
	case agents.Understood(op.Class, op.Provider, op.Type, op.Params):
		if op.StopKilled {
			r.Seen, r.ExitReason = l.removeAddress(op)
		}
	case op.StopKilled || op.Device != "" || len(op.Devices) > 0 || l.units.Of(op) == "": // the stop of a unit has looked already
		if r.Seen, r.ExitReason = l.awaitGone(ctx, op); r.Seen == lrmcore.Present {
			r.RC, r.ExitReason = lrmcore.ErrGeneric, fmt.Sprintf("the stop of %s has succeeded, but %s", op.Resource, r.ExitReason)
		}
	}
	if r.Succeeded() && r.Seen == lrmcore.Unobserved && l.scripts.IsService(op) && !op.KeepsProcesses() {
		r.Seen = lrmcore.CgroupEmpty
	}
}

// noteReach notes in the result of a start or probe how force can reach the service.
func (l *LRM) noteReach(ctx context.Context, op *lrmcore.Op) {
	if lrmcore.IsMount(op) {
		l.mounts.NoteMounted(op)
		go l.units.KeepMountedAtShutdown(*op)
	}
	if !script.MayHaveProcesses(op) {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*proc.KillWait)
	defer cancel()
	if l.units.Of(op) != "" {
		op.Unreachable = !l.units.CanForce(ctx, op)
	} else {
		op.Unreachable = l.scripts.OutOfReach(op)
		l.watchCgroup(op.Resource)
	}
}
