package lrmcore

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// useForce asks for force on a resource. A stop under way goes on: it usually ends as soon
// as the processes are gone.
func (c *Core) useForce(it *stopItem) {
	t := c.current(it.op.Resource)
	waited := slices.IndexFunc(it.users, func(user *stopItem) bool { return !user.done })
	switch {
	case it.failure != nil:
	case t != nil && t.op.Name == "stop":
		it.reason = "its stop did not end in time"
	case waited >= 0:
		it.reason = "its stop waited for " + it.users[waited].op.Resource
	default:
		it.reason = "there was no time left to stop it"
	}
	if t != nil && t.op.Name != "stop" {
		c.interrupt(it)
	}
	it.racing = t != nil && t.op.Name != "stop" && t.op.Name != "monitor"
	it.unfinished = it.racing
	it.forced, it.stopOnly, it.begun = true, true, it.begun || !it.Address
	for _, user := range it.users {
		user.begun = user.begun || it.begun && user.Address // it must not be put back alone
	}
	c.askForce(it)
}

func (c *Core) askForce(it *stopItem) {
	op := it.op
	if a := c.active.m[op.Resource]; a != nil {
		op.NeverRan = a.op.NeverRan
		op.LocateAs(&a.op)
	}
	op.Timeout, it.forcing, it.forceAgain = it.StopTimeout, true, time.Time{}
	c.seq.force = append(c.seq.force, op)
}

// Forced takes what was observed after force on a resource, in [Result.Seen]. Unless that
// proves the release, a stop of the agent has to.
func (c *Core) Forced(check Result, now time.Time) {
	it := c.seq.item(check.Op.Resource)
	if it == nil || !it.forcing {
		return
	}
	it.forcing, it.forcedAt = false, cmp.Or(it.forcedAt, now)
	a := c.active.m[it.op.Resource]
	if a != nil {
		a.op.Unit = cmp.Or(a.op.Unit, check.Op.Unit)
	}
	gone := Proves(&Result{Seen: check.Seen}, false)
	switch {
	case a == nil:
	case it.racing: // force again when that operation has ended
		it.forced = c.current(it.op.Resource) != nil
	case a.op.Incoming:
	case gone && it.Address && !it.begun:
		it.withdrawn = true
		c.note(Change{Inactive: it.op.Resource})
	case gone:
		c.vanished(it, now)
	default:
		it.begun = true
		it.explain(check.ExitReason)
		if check.Seen == Present && (now.Before(it.Force.Add(proofWait)) || now.Before(it.forcedAt.Add(proofWait))) {
			it.forceAgain = now.Add(ProofPause)
		}
	}
}

// explain adds to the reason for the outcome what it does not say yet.
func (it *stopItem) explain(more string) {
	if !strings.Contains(it.reason, more) {
		it.reason += "; " + more
	}
}

// vanished records a resource as stopped that is gone without a stop of its agent.
func (c *Core) vanished(it *stopItem, now time.Time) {
	c.abandonOperations(it)
	c.lost(c.sched.endRecurring(it.op.Resource))
	c.Released(it.op, now)
	if it.withdrawn {
		c.conclude(it, ReleasedByStop, now)
	} else {
		c.conclude(it, ReleasedByForce, now)
	}
}

// abandonOperations kills what is being executed on a resource; its result will not count.
func (c *Core) abandonOperations(it *stopItem) {
	c.sched.unqueue(it.op.Resource, func(t *task) bool { return t == it.own })
	if t := c.current(it.op.Resource); t != nil && t.rec == nil {
		c.interrupt(it)
		if t.void = true; ChangesState(&t.op) {
			c.note(Change{End: t.callID})
		}
	}
	it.own = nil
}

// giveUp reports a resource that could not be stopped. If force broke it, that is no
// failed stop: the DC is told of a failed service, and recovers it in the usual way.
func (c *Core) giveUp(it *stopItem, now time.Time) {
	r := it.failure
	if r == nil {
		c.sched.calls++
		r = &Result{Op: it.op, CallID: c.sched.calls, RC: ErrGeneric, LastRun: now, LastRCChange: now, ExitReason: "force was used when its node had no quorum: " + it.reason}
		if a := c.active.m[it.op.Resource]; a != nil && a.promoted && it.DemoteTimeout > 0 {
			r.RC = FailedPromoted
		}
		r.Op.Name = "monitor"
	}
	c.hist.record(*r)
	c.report(*r)
	c.conclude(it, NotReleased, now)
	it.notBefore = now.Add(stopRetry)
}

// intercepts takes the results that concern the stop sequence, and reports whether one
// is kept from the history and from the DC.
func (c *Core) intercepts(t *task, r Result, now time.Time) bool {
	it := c.seq.item(t.op.Resource)
	if it == nil {
		if c.seq != nil && IsProbe(&t.op) && c.active.m[t.op.Resource] != nil {
			c.seq.grown = true
		}
		return false
	}
	if it.racing && !it.forcing {
		it.racing, it.forced = false, false
	}
	if a := c.active.m[t.op.Resource]; a != nil {
		it.Force = c.seq.plan.Rule(&a.op, a.promoted).Force // its role may have changed
	}
	if t != it.own {
		if r.Succeeded() || r.Refused || t.op.Name == "monitor" || !t.cut && !it.forced {
			return false
		}
		r.Refused = true
		it.interrupted, it.begun, it.stopOnly = append(it.interrupted, r), true, it.stopOnly || t.op.Name != "promote"
		return true
	}
	it.own = nil
	switch {
	case t.op.Name == "start":
		c.restored(it, r, now)
	case t.op.Name == "monitor":
		c.awaitArrival(it, now)
	case r.Succeeded():
		it.begun = t.op.Name == "stop" || len(it.interrupted) > 0 || it.forced
		return false
	case t.op.Name == "demote":
		it.stopOnly = true
	case r.RC == RunningPromoted && !it.refused && it.DemoteTimeout > 0:
		it.refused, it.demoteNext = true, true
	case !it.forced:
		it.failure, it.reason = &r, cmp.Or(r.ExitReason, fmt.Sprintf("its stop returned %d", r.RC))
	case it.repeated && it.early:
		it.patient = true
	case it.repeated && c.mayRepeatStop(it, now):
		it.stopAgain = now.Add(hurriedRetry)
	case it.repeated:
		if it.exhausted = true; it.withdrawn || c.active.m[t.op.Resource] != nil && c.active.m[t.op.Resource].op.StopKilled {
			it.failure = &r
		}
		it.explain(cmp.Or(r.ExitReason, fmt.Sprintf("after force its stop returned %d", r.RC)))
	}
	return true
}

// mayRepeatStop reports whether another stop could still avert a reset. The cause of a failure
// may pass, as when a package upgrade replaces the agent.
func (c *Core) mayRepeatStop(it *stopItem, now time.Time) bool {
	a := c.active.m[it.op.Resource]
	return a != nil && !a.op.StopKilled && !it.withdrawn && c.seq.hurried(it) && now.Add(hurriedRetry).Before(it.Force)
}

// awaitArrival takes the end of a monitor that looks for a resource which is migrating here.
func (c *Core) awaitArrival(it *stopItem, now time.Time) {
	a := c.active.m[it.op.Resource]
	if it.notBefore = now.Add(4 * ProofPause); a == nil || !a.op.Incoming || c.seq.hurried(it) && now.Before(it.Force.Add(proofWait)) {
		return
	}
	it.reason = "a migration may still bring it here"
	c.conclude(it, NotReleased, now)
	it.notBefore = now.Add(stopRetry)
}

// restored takes the end of a start that puts an address back.
func (c *Core) restored(it *stopItem, r Result, now time.Time) {
	if r.Refused {
		it.notBefore = now.Add(restoreRetry)
		c.note(Change{Inactive: it.op.Resource})
		return
	}
	it.withdrawn, it.begun = false, it.begun || !r.Succeeded()
	// The kernel has removed or changed the routes that had the address as their source.
	c.sched.bringForward(now, func(op *Op) bool { return op.Class == "ocf" && (op.Type == "Route" || op.Type == "IPsrcaddr") })
}
