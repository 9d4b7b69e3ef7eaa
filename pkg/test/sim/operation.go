package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/node/attrd"
	"github.com/quorate/quorate/pkg/node/controller"
)

// agentFault is something that an agent does wrong on one node.
type agentFault struct{ resource, kind, op string }

// operation is an execution of an agent.
type operation struct {
	x     *executor
	exec  *lrmcore.Execution
	inst  *instance
	began int64
	begun bool // it has passed the gate
	over  bool
	idle  bool // a stop that finds the shutdown begun, and does nothing
	hangs bool // it ends only when it is killed
	// then is what waits for its end.
	then  func()
	moved bool // a migration whose guest has arrived
}

// Default durations of operations.
const (
	defaultStart = 2 * time.Second
	defaultStop  = time.Second
	monitorTime  = 200 * time.Millisecond
)

// begin lets the agent work.
func (o *operation) begin() {
	n, s, op := o.x.n, o.x.n.s, o.exec.Op()
	o.begun = true
	if o.inst == nil { // an orphan of the configuration
		o.x.after(int64(monitorTime), func() { o.finish(lrmcore.Result{RC: missing(op.Name)}) })
		return
	}
	if op.Name == lrmcore.Incoming {
		o.inst.expected = true
		o.finish(lrmcore.Result{})
		return
	}
	if old := o.inst.op; old != nil && old != o && !old.over && old.x == o.x && old.exec.Op().Resource == op.Resource && old.exec.Op().Name != "monitor" {
		s.fail("I5", "%s of %s begins on %s while %s is under way", op.Name, op.Resource, n.name, old.exec.Op().Name)
	}
	if op.Name != "monitor" && op.Name != "notify" {
		o.inst.op, o.inst.lapsed = o, false
	}
	switch {
	case activates(op.Name):
		s.upon("start", n)
	case op.Name == "stop":
		o.inst.stops = append(slices.DeleteFunc(o.inst.stops, func(old *operation) bool { return old.over }), o)
		s.upon("stop", n)
	}
	if activates(op.Name) {
		s.checks.starting(o.inst, op.Name)
		s.checks.startingAs(o.inst, definitionOf(op))
		o.inst.released, o.inst.forced, o.inst.stopFailed = false, false, false
		o.inst.killedAs = slices.DeleteFunc(o.inst.killedAs, func(name string) bool { return name == op.Resource })
		o.inst.stopKilled = o.inst.stopKilled && len(o.inst.killedAs) > 0
	} else if op.TransitionKey == "" && op.Name != "monitor" && !o.endsMigration() {
		s.checks.stopping(o.inst, op.Name)
	}
	n.expireFaults()
	took := o.duration()
	switch op.Name {
	case "stop":
		took = o.stopTakes(took)
	case "migrate_to":
		o.migrate(took * 2 / 3)
	}
	hangs := n.has(op.Resource, "hangs", op.Name)
	o.hangs = hangs
	if limit := int64(op.Timeout); limit > 0 && (hangs || took > limit) {
		if op.Name == "stop" { // nobody kills it if its daemon is gone
			o.x.after(limit, func() { o.done(true) })
			if !hangs {
				n.machineAfter(took, func() { o.done(false) })
			}
			return
		}
		n.machineAfter(limit, func() { o.done(true) })
		return
	}
	if !hangs {
		n.machineAfter(took, func() { o.done(false) })
	}
}

func missing(op string) int {
	if op == "monitor" {
		return lrmcore.NotRunning
	}
	return lrmcore.OK
}

// duration draws how long the agent takes.
func (o *operation) duration() int64 {
	r := o.x.n.r
	if o.x.n.s.sc.Steady {
		switch o.exec.Op().Name {
		case "start", "promote", "migrate_from":
			return int64(o.inst.rsc.start) / 2
		case "stop", "demote", "migrate_to":
			return int64(o.inst.rsc.stop) / 2
		}
		return int64(monitorTime) / 2
	}
	switch o.exec.Op().Name {
	case "start", "promote", "migrate_from":
		return r.between(int64(o.inst.rsc.start)/4, int64(o.inst.rsc.start))
	case "stop", "demote", "migrate_to":
		return r.between(int64(o.inst.rsc.stop)/4, int64(o.inst.rsc.stop))
	}
	return r.between(int64(monitorTime)/4, int64(monitorTime))
}

// has reports whether the agent of a resource does that wrong here now.
func (n *node) has(resource, kind, op string) bool {
	if len(n.faults) == 0 {
		return false
	}
	until, ok := n.faults[agentFault{base(resource), kind, op}]
	return ok && until > n.s.now
}

// done is the end of the agent's work, or its death at the timeout.
func (o *operation) done(timeout bool) {
	n, op, i := o.x.n, o.exec.Op(), o.inst
	if o.over {
		return
	}
	if i.op == o {
		i.op = nil
	}
	r := lrmcore.Result{Status: lrmcore.Done}
	fails := n.has(op.Resource, "fails", op.Name) || i.damaged && op.Name != "monitor"
	// Nothing could notice the false start of a service that has no status.
	lies := n.has(op.Resource, "lies", op.Name) && (op.Name != "start" || !i.rsc.traits.has(statusless))
	switch {
	case timeout:
		n.s.checks.broken = true
		r.RC, r.Status, r.ExitReason = lrmcore.ErrGeneric, lrmcore.TimedOut, fmt.Sprintf("%s did not end within %s", op.Name, op.Timeout)
		if o.killed(); n.s.quiet && op.Name == "stop" { // it has hung since before the repair, and the operator may have left
			n.s.tidy(0)
		}
	case op.Name == "monitor":
		if r.RC = i.monitor(); r.RC == lrmcore.OK && op.Interval == 0 && op.Params != nil && op.Resource != i.runsAs.id {
			i.runsAs = definitionOf(op) // it is adopted under a new name
		}
		switch {
		case i.rsc.traits.has(statusless):
			r.Output = "Usage: " + op.Type + " {start|stop}"
		case lies && r.RC == lrmcore.NotRunning:
			r.RC = lrmcore.NotRunning // it never invents what is not there: two would be active
		case lies:
			r.RC = lrmcore.NotRunning
			i.rogue = i.rogue || op.Interval == 0 // a probe is all that finds what the node has not started
		case fails:
			r.RC = lrmcore.ErrGeneric
		case i.rogue: // a second owner that the lie has caused is excused until one of them stops
			i.rogue = i.elsewhere() || i.promoted && slices.ContainsFunc(i.n.s.nodes, func(x *node) bool { return x != i.n && x.res[i.rsc.name].mayBePromoted() })
		}
	case fails, op.Name == "migrate_to" && !o.moved, op.Name == "migrate_from" && !i.active:
		r.RC = lrmcore.ErrGeneric
	case o.idle, op.Name == "start" && i.closing: // neither waits for the shutdown
	case lies && activates(op.Name): // says that it is active, and is not
	case lies && op.Name == "stop": // says that it is stopped, and is not
		i.rogue = i.active
	default:
		i.apply(op.Name)
	}
	switch op.Name {
	case "stop":
		i.checkStop(op, &r)
	case "migrate_from":
		i.expected = i.expected && !r.Succeeded()
	}
	o.finish(r)
}

// finish gives the result to the daemon that asked for it, if it still lives.
func (o *operation) finish(r lrmcore.Result) {
	if o.over {
		return
	}
	o.over = true
	x, n := o.x, o.x.n
	if o.inst != nil && o.inst.op == o {
		o.inst.op = nil
	}
	if o.then != nil {
		o.then()
	}
	ran := n.clk.steady(o.began)
	x.after(0, func() {
		delete(x.flight, o.exec.CallID())
		r.Op, r.CallID = *o.exec.Op(), o.exec.CallID()
		if o.inst != nil && r.Op.Interval == 0 && r.Op.Name != "stop" && o.inst.active { // as the executor's search for processes finds
			r.Op.Unreachable = o.inst.rsc.traits.has(detached)
		}
		r.LastRun, r.ExecTime = ran, time.Duration(n.s.now-o.began)
		x.core.Finished(o.exec, r, n.now())
		x.dispatch()
	})
}

// cut kills the agent.
func (o *operation) cut() {
	if o.over {
		return
	}
	if o.inst != nil && o.inst.op == o && o.begun {
		o.killed()
	}
	o.finish(lrmcore.Result{RC: lrmcore.ErrGeneric, Status: lrmcore.Failed, ExitReason: o.exec.Op().Name + " was killed"})
}

// killed is what an agent leaves behind that does not come to its end.
func (o *operation) killed() {
	switch name := o.exec.Op().Name; {
	case name == "stop":
		o.inst.stopKilled, o.inst.killedAs = true, append(o.inst.killedAs, o.exec.Op().Resource)
	case activates(name) && name != "migrate_from" && o.x.n.r.chance(2):
		o.inst.set(true)
	}
}

// result takes a result of the local resource manager's core.
func (d *daemon) result(r lrmcore.Result) {
	d.unread++
	deliver := func() {
		if d.unread--; d.n.s.traced() {
			d.n.s.logf(d.n, "lrmd: %s rc=%d status=%d refused=%v %s", r.Op.Key(), r.RC, int(r.Status), r.Refused, r.ExitReason)
		}
		if r.Refused {
			d.node.Result(&r)
			return
		}
		if r.Status != lrmcore.Cancelled && (r.Status != lrmcore.Done || r.Failure()) {
			d.n.record.failed = true
			d.n.s.checks.excuse(base(r.Op.Resource), 0)
			if r.Op.Name == "monitor" && r.Op.Interval == 0 {
				d.doubtful[base(r.Op.Resource)] = true
			}
		} else if r.Status == lrmcore.Done && !(r.Op.WithoutLease && r.RC == lrmcore.NotRunning) { // no DC hears of that
			if i := d.n.instance(r.Op.Resource); i != nil && i.takenAsActive() {
				i.doubtedUntil = d.n.s.now + int64(time.Second)
			}
			delete(d.doubtful, base(r.Op.Resource))
		}
		if i := d.n.instance(r.Op.Resource); i != nil && r.Succeeded() {
			// Nothing tells the cluster that a stop under a former name has ended the service of the new one.
			former := base(r.Op.Resource) != i.n.primitive(i.rsc.name).ID()
			i.released = i.released || r.Op.Name == "stop" && r.Op.TransitionKey == "" && !former
			if i.rsc.promotable && r.Op.Name == "start" {
				d.node.SetAttribute(attrd.Update{Name: "master-" + i.rsc.name, Value: "100"})
			}
		}
		d.node.Result(&r)
	}
	d.n.daemonAfter(d, 0, func() { d.owner(deliver) })
}

// checkCommand notes a command of the DC for invariant I5.
func (d *daemon) checkCommand(e *controller.Execute) {
	s, key := d.n.s, e.Op.TransitionKey
	ownProbe := e.Op.Name == "monitor" && !strings.Contains(key, ":")    // as after a cleanup: its key names no action of a transition
	if d.executed[key] && key != "" && !ownProbe && !e.Op.WithoutLease { // the node repeats its own operations
		s.fail("I5", "%s executes %s (%s) twice", d.n.name, e.Op.Key(), key)
	}
	d.executed[key] = true
	if r := s.rsc[base(e.Op.Resource)]; e.Op.WithoutLease && (e.Op.Name != "monitor" || e.Op.Interval > 0) {
		if r == nil || !r.served {
			s.fail("I5", "%s executes %s without a lease, although that is not served without quorum", d.n.name, e.Op.Key())
		}
		s.checks.excuse(base(e.Op.Resource), 0)
	} else if e.Op.Name == "stop" || e.Op.Name == "migrate_to" {
		s.checks.commanded(d, &e.Op)
	}
	if e.Op.Name == "demote" && s.sc.services != "" && s.checks.excuses[-1] < s.now && s.checks.stoppedUntil < s.now {
		s.checks.needs("%s is demoted on %s", e.Op.Resource, d.n.name)
	}
}

func sortedCalls(m map[int]*operation) []int {
	out := make([]int, 0, len(m))
	for id := range m {
		out = append(out, id)
	}
	slices.Sort(out)
	return out
}
