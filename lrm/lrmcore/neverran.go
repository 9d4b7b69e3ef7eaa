package lrmcore

import (
	"cmp"
	"maps"
	"strconv"
)

// What never ran cannot fail to stop. An agent that is missing, or that rejects its
// parameters, fails its stop too, and a failed stop means fencing. Such a stop counts as
// successful only if all of this holds:
//
//   - the resource was neither started successfully nor found running on this node;
//   - neither its start nor its stop was killed, which could leave anything behind,
//     and no process of its start is left;
//   - a monitor after the stop finds it not running, or is rejected as the start and
//     the stop were.

// startKilled is the [Op.StartRC] of a start that did not come to its own end.
const startKilled = -1

// rejected reports whether an agent did nothing, because it cannot be executed or does
// not accept its parameters.
func rejected(r *Result) bool {
	switch r.RC {
	case ErrArgs, ErrUnimplemented, ErrInstalled, ErrConfigured:
		return r.Status != Cancelled
	case ErrPerm:
		return r.Status == Failed
	}
	return false
}

// Answered reports whether an operation came to its own end.
func Answered(r *Result) bool { return r.Status == Done || rejected(r) }

// Futile reports whether it is pointless to repeat a failed stop.
func Futile(stop *Result) bool {
	return stop.Op.NeverRan && stop.Op.StartRC != startKilled && rejected(stop)
}

// excuseIdle treats a rejected monitor of the Stopped role like a rejected probe. As a failure it would
// count as a second copy, and restart the service on its node after every repetition.
func (c *Core) excuseIdle(r *Result) {
	if op := &r.Op; op.Name == "monitor" && op.Interval > 0 && op.TargetRC() == NotRunning && rejected(r) && c.active.m[op.Resource] == nil {
		r.RC, r.Status = NotRunning, Done
	}
}

// prepare completes an operation that is about to be executed. A stop is for the agent
// and the parameters with which the resource became active, whatever was edited since.
// So are the demotion and notifications before it: many agents refuse to stop a promoted instance.
func (c *Core) prepare(op *Op) {
	op.NeverRan, op.StartRC = false, 0
	if a := c.active.m[op.Resource]; a != nil && a.op.Params != nil && (op.Name == "demote" || op.Name == "notify") {
		op.Class, op.Provider, op.Type = a.op.Class, a.op.Provider, a.op.Type
		op.inheritWithOwn(&a.op)
	}
	if op.Name != "stop" {
		if a := c.active.m[op.Resource]; a != nil && SameAgent(&a.op, op) {
			op.Unit = a.op.Unit
		}
		if a := c.active.m[op.Resource]; a != nil && IsProbe(op) && !a.op.NeverRan && (a.confirmed || a.cleaned && (op.Unmanaged || op.Params == nil)) {
			op.CleanedUp = new(a.op)
		}
		c.active.asStarted(op)
		return
	}
	var started Op
	a := c.active.m[op.Resource]
	known := a != nil
	if known {
		started = a.op
	}
	op.NeverRan, op.StartRC, op.StopKilled, op.StopLost = !known || started.NeverRan, started.StartRC, started.StopKilled, started.StopLost
	op.StopFailed, op.Spares = started.StopFailed, op.Spares || started.Spares
	op.LocateAs(&started)
	if known {
		op.Class, op.Provider, op.Type = started.Class, started.Provider, started.Type
	}
	op.KeepProcesses = cmp.Or(op.KeepProcesses, started.KeepProcesses)
	if started.Params != nil {
		op.inheritWithOwn(&started)
	}
	if _, err := strconv.Atoi(LevelOf(op)); err != nil && LevelOf(op) != "" {
		op.Params = maps.Clone(op.Params)
		delete(op.Params, CheckLevel)
		delete(op.Params, "CRM_meta_"+CheckLevel)
	}
}

// witness notes what a result says about whether a resource has run here, and reports
// whether that is news. first tells that nothing spoke for it before the operation.
func (s *activeSet) witness(r *Result, first bool) bool {
	a := s.m[r.Op.Resource]
	if a == nil {
		return false
	}
	was := a.op.NeverRan
	switch seen := r.Status == Done && Running(r.RC); {
	case r.Op.Name == "monitor" && seen:
		a.op.NeverRan = false
	case first && IsProbe(&r.Op):
		a.op.NeverRan = true
	case first && r.Op.Name == "start" && !seen:
		if a.op.NeverRan, a.op.StartRC = true, r.RC; !Answered(r) {
			a.op.StartRC = startKilled
		}
	}
	return a.op.NeverRan != was
}

// dismiss takes the cleanup of a failed stop as the administrator's word that the resource has
// ended, so the probe that follows is believed. One that never ran here is dropped at once: if
// it is no longer configured, nothing else would ever end the need to stop it, and that stop
// would fail at every shutdown and loss of quorum.
func (c *Core) dismiss(resource string) {
	a, past := c.active.m[resource], c.hist[resource]
	if a == nil || c.current(resource) != nil || !a.op.StopKilled && (past == nil || past.failed == nil || past.failed.Op.Name != "stop") {
		return
	}
	if a.op.NeverRan && a.op.StartRC != startKilled {
		delete(c.active.m, resource)
		c.note(Change{Inactive: resource})
		return
	}
	a.confirmed, a.op.StopKilled, a.op.StopLost = true, false, false
	c.noteActive(resource)
}

// stopChecks are the monitors that decide about failed stops. Each runs in the slot of
// its stop, so that nothing comes between the two.
type stopChecks struct {
	due   []*Execution
	stops map[*Execution]checkedStop // by their monitors
}

type checkedStop struct {
	exec   *Execution
	result Result
}

// take returns the monitors that are to be executed now.
func (s *stopChecks) take() []*Execution {
	due := s.due
	s.due = nil
	return due
}

// finished returns the execution and result that count for one that has ended. The
// execution is nil if a monitor has to run first.
func (s *stopChecks) finished(c *Core, e *Execution, r Result) (*Execution, Result) {
	if stop, ok := s.stops[e]; ok {
		delete(s.stops, e)
		if !stop.exec.task.void { // after a proved release, a monitor that was killed says nothing
			c.believe(&r, e)
		}
		return stop.exec, verdict(stop.result, &r)
	}
	op := e.task.op
	if !op.NeverRan || !r.Op.NeverRan || op.StartRC == startKilled || r.Succeeded() || !Answered(&r) {
		return e, r
	}
	op.Name, op.Params = "monitor", maps.Clone(op.Params)
	delete(op.Params, "CRM_meta_name")
	monitor := &Execution{task: &task{op: op, callID: e.task.callID, queued: e.task.queued}}
	if s.stops == nil {
		s.stops = map[*Execution]checkedStop{}
	}
	s.stops[monitor], s.due = checkedStop{e, r}, append(s.due, monitor)
	return nil, r
}

// verdict returns what counts for a failed stop, given the monitor after it.
func verdict(stop Result, monitor *Result) Result {
	startRC := stop.Op.StartRC
	switch {
	case monitor.Status == Done && Running(monitor.RC):
		stop.Op.NeverRan = false
	case monitor.Status == Done && monitor.RC == NotRunning,
		rejected(monitor) && rejected(&stop) && (startRC == 0 || startRC == stop.RC):
		stop.RC, stop.Status, stop.ExitReason = OK, Done, "nothing to stop: it never ran on this node"
	}
	return stop
}
