package lrmcore

import (
	"cmp"
	"fmt"
)

// Observation is what the kernel or systemd shows of a resource, whatever its agent says.
type Observation int

// Values of Observation.
const (
	// Unobserved: only the agent can tell.
	Unobserved Observation = iota
	// Present: the address, the file system or the unit is still there.
	Present
	// AddressGone: the kernel does not have the address, or an [agents.Releaser] of Config.Registry
	// vouches for as much.
	AddressGone
	// DeviceFree: the block device of a file system could be opened exclusively.
	DeviceFree
	// UnitEmpty: the unit is inactive or failed, and none of its processes is left.
	UnitEmpty
	// CgroupEmpty: no process is left in the cgroup of a script. Its stop has to succeed as well.
	CgroupEmpty
	// ServerGone: the cgroup of ocf:quorate:postgres is empty, and no PostgreSQL runs on the node.
	ServerGone
)

// Proves reports whether a result proves that its resource has left this node. The list is
// closed. A monitor proves nothing, because agents say "not running" while a service is still
// stopping. A stop that was disturbed may succeed for the same reason.
func Proves(r *Result, disturbed bool) bool {
	switch r.Seen {
	case AddressGone, DeviceFree, UnitEmpty, ServerGone:
		return true
	case Unobserved, CgroupEmpty:
		return r.Op.Name == "stop" && r.Succeeded() && !disturbed
	}
	return false
}

// judge turns a successful stop that proves nothing into a failure, and remembers a stop that
// was killed. After it, a successful stop is a release.
func (c *Core) judge(r *Result) {
	name := r.Op.Resource
	a := c.active.m[name]
	if r.Op.Name != "stop" || a == nil || r.Refused {
		return
	}
	if !Answered(r) && !r.Unlaunched && !a.op.StopKilled {
		a.op.StopKilled, a.op.Unreachable = true, a.op.Unreachable || r.Op.Unreachable
		c.noteActive(name)
	}
	if (Answered(r) || !r.Unlaunched) && !r.Succeeded() && !a.op.StopFailed {
		a.op.StopFailed = true
		c.noteActive(name)
	}
	if r.Op.Spares && !a.op.Spares {
		a.op.Spares = true
		c.noteActive(name)
	}
	if r.Op.WrapperFailed && !a.op.WrapperFailed {
		a.op.WrapperFailed = true
		c.noteActive(name)
	}
	if more := a.op.addOutside(&r.Op); a.op.AddDevices(r.Op.Devices) || more {
		c.noteActive(name)
	}
	// A forced unmount leaves the table of mounts before it has written everything.
	it := c.seq.item(name)
	unmounting := it != nil && it.forcing && IsMount(&it.op)
	// What a killed stop has begun cannot go on in an empty cgroup.
	contained := r.Seen == CgroupEmpty && !a.op.Unreachable
	if !r.Succeeded() || Proves(r, a.op.StopKilled && !contained || unmounting) {
		return
	}
	switch r.RC = ErrGeneric; {
	case r.Seen == Present:
	case unmounting:
		r.ExitReason = "a forced unmount is still under way"
	default:
		r.ExitReason = fmt.Sprintf("an earlier stop of %[1]s was killed, so it may still be stopping; make sure that it has ended, then run: quorate resource retry %[1]s", name)
	}
}

// tolerate has a failed [Op.Tolerant] probe report the resource as active in the role that it had.
func (c *Core) tolerate(t *task, r *Result) {
	a := c.active.m[t.op.Resource]
	if a == nil || !t.op.Tolerant || !IsProbe(&t.op) || t.cut || r.Status == Cancelled || r.Status == Done && Running(r.RC) && r.RC != FailedPromoted {
		return
	}
	if a.doubtful || a.cleaned || a.op.NeverRan || a.op.StopKilled || a.op.RoleLost || a.op.Incoming {
		return
	}
	r.Tolerated = true
	wasPromoted := a.promoted || r.RC == FailedPromoted
	r.ExitReason = fmt.Sprintf("its probe has failed (code %d), which the settings of its monitor tolerate: %s", r.RC, r.ExitReason)
	if r.RC, r.Status, r.Op.Unreachable = OK, Done, a.op.Unreachable; wasPromoted {
		r.RC = RunningPromoted
	}
}

// reviewProbe deals with a probe that does not find a resource which is active here without a
// proof of its release. It reports whether the execution goes on with a stop, whose outcome
// then answers the probe.
func (c *Core) reviewProbe(t *task, r *Result, e *Execution) bool {
	name := t.op.Resource
	a, remains := c.active.m[name], r.Seen == Present
	// A probe that began before the cleanup has not looked for what remains.
	cleaned := t.op.CleanedUp != nil || a != nil && a.op.NeverRan
	switch {
	case a == nil || a.op.Incoming || t.void || !IsProbe(&t.op) || r.Status == Cancelled || !Absent(r):
	case t.cut: // it answered before it could be killed, and there is no time to check the answer
		r.Status = Cancelled
	case r.Status != Done || r.RC != NotRunning:
		if !a.op.NeverRan && (!a.confirmed || remains) { // the policy engine would take such an answer for "stopped"
			r.ExitReason = fmt.Sprintf("it has run here, and its agent cannot be asked (code %d): %s", r.RC, r.ExitReason)
			if r.RC, r.Status = ErrGeneric, Done; a.promoted {
				r.RC = FailedPromoted
			}
		}
	case t.op.Class == "heartbeat" && !a.doubtful && !IsProbe(&a.op) && !a.op.StopKilled && !a.op.StopFailed && !HasStatus(r.Output):
		r.RC = OK // a script without "status" runs from its start to its stop
	case a.op.NeverRan && a.op.StartRC == 0, !remains && (cleaned && (a.confirmed || t.op.Unmanaged && a.cleaned) || t.op.Unmanaged && t.op.Class == "stonith"):
		// Only a failed probe spoke for it, it holds nothing, or the administrator answers for it.
		delete(c.active.m, name)
		c.note(Change{Inactive: name})
	case (t.op.Unmanaged || t.op.Needed && !a.cleaned) && !a.op.Migrated: // a migration that has begun is finished in maintenance too
		why := "no stop has proved its end"
		if remains {
			why = r.ExitReason
		}
		r.RC, r.ExitReason = ErrGeneric, fmt.Sprintf("it was active here and is not found, but %s; if it has ended, run: quorate resource retry %s", why, name)
		if a.promoted {
			r.RC = FailedPromoted
		}
	case t != c.seq.ownTask(name):
		t.probed = new(*r)
		t.op = releaseOp(t.op)
		t.op.Timeout = max(cmp.Or(t.op.StopTimeout, t.op.Timeout), LeastStopTimeout)
		c.prepare(&t.op)
		c.note(Change{Begin: t.callID, Op: &t.op})
		c.checks.due = append(c.checks.due, &Execution{task: t, promoted: e.promoted})
		return true
	}
	return false
}

// answerProbe takes the end of the stop that [Core.reviewProbe] has begun, and returns the
// result of the probe.
func (c *Core) answerProbe(e *Execution, stop *Result) Result {
	t := e.task
	r := *t.probed
	c.note(Change{End: t.callID})
	if !t.void {
		c.believe(stop, e)
	}
	remains := ""
	if r.Seen == Present { // the stop has decided about that
		remains, r.Seen, r.ExitReason = r.ExitReason+" and ", Unobserved, ""
	}
	if t.op, t.probed = r.Op, nil; !stop.Succeeded() {
		r.RC, r.ExitReason = ErrGeneric, "it was started here and is not found, but "+remains+"its stop fails: "+stop.ExitReason
		if remains != "" || stop.Seen == Present {
			r.Seen = Present
		}
	}
	return r
}
