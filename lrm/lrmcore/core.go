package lrmcore

import (
	"errors"
	"fmt"
	"time"
)

// Core decides what is executed when on a node, and what is believed active
// there; it executes nothing. It has no clock, process or goroutine: [lrm.LRM] drives
// it with real agents, a simulator with models of them.
type Core struct {
	sched  *schedule
	hist   history
	active *activeSet
	checks stopChecks
	limit  int
	// repeatsPaused counts the calls of [Core.PauseRepeats] that are still in effect.
	repeatsPaused int
	seq           *sequence // nil while nothing is being stopped by a plan
	outcomes      []Released
	// report takes results, in order; note takes lines for the journal.
	report func(Result)
	note   func(Change)
	// recorded says why the journal lacks something that it was given; nil: it never does.
	recorded func() error
}

// Execution is one operation to be executed now.
type Execution struct {
	task *task
	// fresh tells that the resource was not active before, promoted that it was in
	// that role.
	fresh, promoted bool
}

// Op is the operation to execute.
func (e *Execution) Op() *Op { return &e.task.op }

// CallID is the number of the call.
func (e *Execution) CallID() int { return e.task.callID }

// Queued is when the operation began to wait for its turn.
func (e *Execution) Queued() time.Time { return e.task.queued }

// DropRepeat has [Core.Finished] ignore the result of a recurring operation, unless somebody waits for it as the first.
func (e *Execution) DropRepeat() {
	if t := e.task; t.rec != nil && t.rec.reported {
		t.cut = true
	}
}

// Unqueued returns an execution that no core has scheduled: a step within another, or a command beside the cluster.
func Unqueued(op Op, callID int) *Execution { return &Execution{task: &task{op: op, callID: callID}} }

// New returns a core that lets at most limit operations run at a time and hands results to report.
func New(limit int, report func(Result)) *Core {
	return &Core{sched: newSchedule(limit), hist: history{}, active: newActiveSet(), limit: limit, report: report, note: func(Change) {}}
}

// NoteTo has the core hand each change that a journal needs to note.
func (c *Core) NoteTo(note func(Change)) { c.note = note }

// Submit queues an operation.
func (c *Core) Submit(op Op, now time.Time) {
	if c.seq.refuses(&op) {
		c.sched.calls++
		r := Fail(Result{Op: op, CallID: c.sched.calls, LastRun: now, Refused: true}, ErrGeneric,
			fmt.Sprintf("%s of %s refused: all resources of this node are being released", op.Name, op.Resource))
		c.report(r)
		return
	}
	lost, late := c.sched.submit(op, now)
	c.lost(lost)
	for _, t := range late {
		c.report(Result{Op: t.op, CallID: t.callID, Status: Cancelled, Refused: true,
			ExitReason: fmt.Sprintf("withdrawn before its start-delay was over: %s was commanded after it", op.Name)})
	}
}

// lost reports recurring operations that ended before their first result.
func (c *Core) lost(recs []*recurring) {
	for _, rec := range recs {
		c.report(Result{Op: rec.op, CallID: rec.callID, Status: Cancelled})
	}
}

// Cancel withdraws a recurring operation, or (interval 0) those of that name that still wait. Each is reported as cancelled.
func (c *Core) Cancel(resource, name string, interval time.Duration) {
	gone := c.sched.cancel(resource, name, interval)
	for _, t := range gone {
		if it := c.seq.item(resource); it != nil && it.own == t {
			it.own = nil
		}
		if interval > 0 {
			c.hist.drop(&t.op)
		}
		c.report(Result{Op: t.op, CallID: t.callID, Status: Cancelled})
	}
	if len(gone) == 0 {
		c.report(Result{Op: Op{Resource: resource, Name: name, Interval: interval}, Status: Cancelled})
	}
}

// Forget is [Core.DropHistory] with the administrator's word that the next probe can be believed.
func (c *Core) Forget(resource string) {
	if a := c.active.m[resource]; a != nil {
		a.cleaned = true
	}
	c.dismiss(resource)
	c.DropHistory(resource)
}

// DropHistory drops the results and the recurring operations of a resource, but not that it is active.
func (c *Core) DropHistory(resource string) {
	delete(c.hist, resource)
	c.lost(c.sched.endRecurring(resource))
}

// SetLimit changes how many operations run at a time.
func (c *Core) SetLimit(n int) {
	if n < 1 {
		return
	}
	c.limit = n
	if c.seq == nil {
		c.sched.limit = n
	}
}

// Active returns the active resources in the order of their starts.
func (c *Core) Active() []string { return c.active.names() }

// InFlight returns the operations that have no result yet.
func (c *Core) InFlight() []Op { return c.sched.pending() }

// History returns the last result of each operation, and the last failure of each resource.
func (c *Core) History() []Result { return c.hist.list() }

// BringForward makes the next run of some recurring operations due.
func (c *Core) BringForward(now time.Time, match func(*Op) bool) { c.sched.bringForward(now, match) }

// Due is when [Core.Tick] is wanted next, if ever.
func (c *Core) Due() (time.Time, bool) {
	due, ok := c.sched.next()
	if s := c.seq; s != nil && !s.due.IsZero() && (!ok || s.due.Before(due)) {
		return s.due, true
	}
	return due, ok
}

// Inherit takes a resource over that an earlier process left active.
func (c *Core) Inherit(l Leftover) {
	c.active.clock++
	c.active.m[l.Op.Resource] = &activeResource{op: l.Op, began: c.active.clock, ended: c.active.clock, promoted: l.Promoted,
		doubtful: l.InFlight || l.Op.StopLost || l.Op.StartRC != 0 && l.Op.NeverRan}
	if l.InFlight {
		c.LoseRole(&l.Op)
	}
	if l.InFlight && (l.Op.Name == "start" || l.Op.Name == "stop") {
		c.LoseStop(l.Op.Resource, false)
	}
}

// Held returns the resources that another process would inherit now.
func (c *Core) Held() (out []Leftover) {
	for _, name := range c.active.names() {
		a, t := c.active.m[name], c.current(name)
		l := Leftover{Op: a.op, Active: true, Promoted: a.promoted, InFlight: t != nil && ChangesState(&t.op)}
		if l.InFlight {
			l.Op.Name = t.op.Name
		}
		if it := c.seq.item(name); it == nil || !it.withdrawn || l.InFlight && t.op.Name == "start" {
			out = append(out, l)
		}
	}
	return out
}

// Tick returns what is to be executed now. Each execution ends with
// [Core.Finished].
func (c *Core) Tick(now time.Time) (out []*Execution) {
	out = c.checks.take()
	for tasks := c.sched.tick(now); len(tasks) > 0; tasks = tasks[1:] {
		t := tasks[0]
		if c.seq.pauses(t) || c.repeatsPaused > 0 && t.rec != nil && t.rec.reported {
			c.sched.skip(t, now)
			tasks = append(tasks, c.sched.tick(now)...)
			continue
		}
		c.prepare(&t.op)
		if a := c.active.m[t.op.Resource]; a != nil && a.op.Incoming && t.op.Name == "stop" && t.op.TransitionKey != "" {
			a.op.Incoming = false // the DC orders this stop after the end of the migration
		}
		e := &Execution{task: t}
		if a := c.active.m[t.op.Resource]; a != nil {
			e.promoted = a.promoted
		}
		e.fresh = c.active.begin(&t.op)
		if Activates(t.op.Name) {
			// The guard tells one activation from the next by the transition key.
			a, op := c.active.m[t.op.Resource], t.op
			op.StopKilled, op.Incoming, op.Unreachable = a.op.StopKilled, a.op.Incoming, a.op.Unreachable
			op.StopLost, op.RoleLost = a.op.StopLost, a.op.RoleLost
			op.LocateAs(&a.op)
			c.note(Change{Active: op.Resource, Op: &op, Promoted: a.promoted})
			if err := c.unrecorded(&t.op); err != nil {
				c.failUnrecorded(e, err, now)
				tasks = append(tasks, c.sched.tick(now)...)
				continue
			}
		}
		if ChangesState(&t.op) {
			c.note(Change{Begin: t.callID, Op: new(t.op)})
		}
		out = append(out, e)
	}
	return out
}

// RecordWith gives the core a journal to ask before each operation that can make a resource
// active. An error fails the operation.
func (c *Core) RecordWith(recorded func() error) { c.recorded = recorded }

// unrecorded says why the guard would not know of an operation. Putting a withdrawn address
// back is no exception.
func (c *Core) unrecorded(op *Op) error {
	if op.Unrecorded != nil || c.recorded == nil {
		return op.Unrecorded
	}
	return c.recorded()
}

// failUnrecorded ends an operation that must not begin. It fails like one whose agent is
// missing, so that the policy engine chooses another node and fences none.
func (c *Core) failUnrecorded(e *Execution, err error, now time.Time) {
	op := e.task.op
	op.NeverRan = e.fresh && op.Name == "start"
	r := Fail(Result{Op: op, CallID: e.task.callID, LastRun: now}, ErrInstalled,
		fmt.Sprintf("%s of %s was not tried, because this node cannot record it for its guard: %v", op.Name, op.Resource, err))
	if a := c.active.m[op.Resource]; !e.fresh {
		a.promoted = e.promoted
	}
	c.Finished(e, r, now)
	if e.fresh {
		delete(c.active.m, op.Resource)
		c.note(Change{Inactive: op.Resource})
	}
}

// refuseToAdopt fails a probe that has found a resource which the guard cannot learn of. The cluster
// would otherwise keep it here, where nothing stops it when the daemon fails.
func (c *Core) refuseToAdopt(r *Result) {
	op := &r.Op
	if !IsProbe(op) || r.Status != Done || !Running(r.RC) || op.Unmanaged || op.Shared && !promoted(r.RC) || c.recorded == nil {
		return
	}
	if err := c.recorded(); err != nil && !errors.As(err, new(ReserveError)) {
		r.ExitReason = fmt.Sprintf("%s was found running, but this node cannot record it for its guard: %v", op.Resource, err)
		if promoted(r.RC) {
			r.RC = FailedPromoted
		} else {
			r.RC = ErrGeneric
		}
	}
}

// noteActive writes the present state of an active resource to the journal.
func (c *Core) noteActive(resource string) {
	a := c.active.m[resource]
	c.note(Change{Active: resource, Op: new(a.op), Promoted: a.promoted})
}

// Finished takes the end of an execution in.
func (c *Core) Finished(e *Execution, result Result, now time.Time) {
	if e, result = c.checks.finished(c, e, result); e == nil {
		return
	}
	t := e.task
	c.judge(&result)
	c.judgeRole(&result)
	c.tolerate(t, &result)
	c.excuseIdle(&result)
	if t.probed != nil {
		result = c.answerProbe(e, &result)
	} else if c.reviewProbe(t, &result, e) {
		return
	}
	if t.rec != nil && (t.cut || c.seq.pauses(t)) {
		c.sched.skip(t, now)
		return
	}
	if t.cut && t.op.Name == "monitor" && result.Status != Done { // nothing is known, so nothing is broken
		result.Status, result.Refused = Cancelled, true
		result.ExitReason = fmt.Sprintf("%s was ended before its answer: all resources of this node are being released", t.op.Name)
	}
	r, report := c.sched.finished(t, result, now)
	if ChangesState(&t.op) {
		c.note(Change{End: t.callID})
	}
	if t.void {
		if r.Refused = true; t.op.TransitionKey != "" {
			c.report(r)
		}
		return
	}
	unknown := c.active.m[t.op.Resource] == nil
	if c.believe(&r, e); unknown {
		c.refuseToAdopt(&r)
	}
	if c.intercepts(t, r, now) {
		return
	}
	if ownDemotion(&t.op) && (r.Status != Done || r.RC != OK) {
		return // a stop follows, and tells what became of the resource
	}
	if t.rec != nil && t.rec.cancelled {
		return
	}
	if r.Status != Cancelled && !r.Refused {
		c.hist.record(r)
	}
	if report {
		c.report(r)
	}
}

// believe draws the conclusion of a result about what is active.
func (c *Core) believe(r *Result, e *Execution) {
	name := r.Op.Resource
	if r.Refused { // nothing was done
		a := c.active.m[name]
		switch {
		case e.fresh:
			delete(c.active.m, name)
			c.note(Change{Inactive: name})
		case a != nil && a.promoted != e.promoted:
			a.promoted = e.promoted
			c.noteActive(name)
		}
		return
	}
	was := c.active.m[name]
	changed := c.active.end(r)
	if changed = c.active.witness(r, e.fresh || was == nil) || changed; changed {
		if c.active.m[name] != nil {
			c.noteActive(name)
		} else {
			c.note(Change{Inactive: name})
		}
	}
}

// Released notes that a resource was taken away by force after its stop, op,
// failed or had no time: it is stopped, and nothing has failed.
func (c *Core) Released(op Op, now time.Time) {
	delete(c.active.m, op.Resource)
	c.note(Change{Inactive: op.Resource})
	op.Name, op.Interval, op.TransitionKey = "stop", 0, ""
	c.sched.calls++
	r := Result{Op: op, CallID: c.sched.calls, Status: Done, RC: OK, ExitReason: "taken away by force", LastRun: now, LastRCChange: now}
	c.hist.record(r)
	c.report(r)
}

// Migrating returns the call ID of the migrate_to that is being executed on a resource, or 0.
func (c *Core) Migrating(resource string) int {
	if t := c.current(resource); t != nil && t.op.Name == "migrate_to" {
		return t.callID
	}
	return 0
}
