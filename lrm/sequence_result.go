package lrm

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// useForce asks for force on a resource. A stop under way goes on: it usually ends as soon
// as the processes are gone.
func (c *Core) useForce(it *stopItem) {
	s, t := c.seq, c.current(it.op.Resource)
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
	it.forcing, it.forced, it.stopOnly, it.begun = true, true, true, it.begun || !it.Address
	for _, user := range it.users {
		user.begun = user.begun || it.begun && user.Address // it must not be put back alone
	}
	op := it.op
	op.Timeout = it.StopTimeout
	s.force = append(s.force, op)
}

// Forced takes the monitor that followed force on a resource. Only [NotRunning] shows
// that force was enough.
func (c *Core) Forced(check Result, now time.Time) {
	it := c.seq.item(check.Op.Resource)
	if it == nil || !it.forcing {
		return
	}
	it.forcing, it.check = false, check
	gone := check.Status == Done && check.RC == NotRunning
	switch {
	case c.active.m[it.op.Resource] == nil:
	case it.racing: // force again when that operation has ended
		it.forced = c.current(it.op.Resource) != nil
	case gone && it.Address && !it.begun:
		it.withdrawn = true
		c.note(journalLine{Inactive: it.op.Resource})
	case gone:
		c.vanished(it, now)
	default:
		it.begun, it.reason = true, it.reason+"; "+check.ExitReason
		if c.seq.plan.final {
			c.abandonOperations(it, false)
			c.giveUp(it, now)
		}
	}
}

// vanished records a resource as stopped that is gone without a stop of its agent.
func (c *Core) vanished(it *stopItem, now time.Time) {
	c.abandonOperations(it, true)
	c.lost(c.sched.endRecurring(it.op.Resource))
	c.Released(it.op, now)
	delete(c.forced, it.op.Resource)
	if it.withdrawn {
		c.conclude(it, ReleasedByStop, now)
	} else {
		c.conclude(it, ReleasedByForce, now)
	}
}

// abandonOperations kills what is being executed on a resource; its result will not count.
func (c *Core) abandonOperations(it *stopItem, gone bool) {
	c.sched.unqueue(it.op.Resource, func(t *task) bool { return t == it.own })
	if t := c.current(it.op.Resource); t != nil && t.rec == nil {
		c.interrupt(it)
		if t.void = true; gone && changesState(&t.op) {
			c.note(journalLine{End: t.callID})
		}
	}
	it.own = nil
}

// giveUp reports a resource that could not be stopped. If force broke it, that is no
// failed stop: the DC is told what the monitor found, and recovers it in the usual way.
func (c *Core) giveUp(it *stopItem, now time.Time) {
	r := it.check
	if it.failure != nil {
		r = *it.failure
	} else {
		c.sched.calls++
		r.CallID, r.LastRCChange = c.sched.calls, now
	}
	c.hist.record(r)
	c.report(r, nil)
	delete(c.fallen, it.op.Resource)
	c.conclude(it, NotReleased, now)
	it.notBefore = now.Add(stopRetry)
}

// intercepts takes the results that concern the stop sequence, and reports whether one
// is kept from the history and from the DC.
func (c *Core) intercepts(t *task, r Result, now time.Time) bool {
	it := c.seq.item(t.op.Resource)
	if it == nil {
		if c.seq != nil && probe(&t.op) && c.active.m[t.op.Resource] != nil {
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
	case r.Succeeded():
		it.begun = t.op.Name == "stop" || len(it.interrupted) > 0 || it.forced
		return false
	case t.op.Name == "demote":
		it.stopOnly = true
	case r.RC == RunningPromoted && !it.refused && it.DemoteTimeout > 0:
		it.refused, it.demoteNext = true, true
	case !it.forced:
		it.failure, it.reason = &r, cmp.Or(r.ExitReason, fmt.Sprintf("its stop returned %d", r.RC))
	case it.repeated:
		if rc := it.check.RC; it.withdrawn || it.check.Status != Done || rc != ErrGeneric && rc != FailedPromoted {
			it.failure = &r
		}
		c.giveUp(it, now)
	}
	return true
}

// restored takes the end of a start that puts an address back.
func (c *Core) restored(it *stopItem, r Result, now time.Time) {
	if r.Refused {
		it.notBefore = now.Add(restoreRetry)
		c.note(journalLine{Inactive: it.op.Resource})
		return
	}
	it.withdrawn, it.begun = false, it.begun || !r.Succeeded()
}
