package sim

import (
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// executor is the local resource manager of a daemon or of a guard: its core, with models
// in place of agents.
type executor struct {
	n      *node
	d      *daemon // nil for a guard's
	core   *lrmcore.Core
	flight map[int]*operation // under way, by call
	gen    int
	due    time.Time
}

// newExecutor takes over the journal of the machine, and kills the agents that the
// executor before it has left, except stops.
func (n *node) newExecutor(d *daemon, report func(lrmcore.Result)) *executor {
	x := &executor{n: n, d: d, core: lrmcore.New(defaultActions, report), flight: map[int]*operation{}}
	for _, l := range n.held() {
		x.core.Inherit(l)
	}
	if old := n.exec; old != nil {
		for _, id := range sortedCalls(old.flight) {
			if o := old.flight[id]; o.begun && o.inst != nil && o.exec.Op().Name == "stop" && !n.s.opts.Plant.Has(plantKillStop) {
				n.orphans[o.exec.Op().Resource] = o
			} else {
				o.cut()
			}
		}
	}
	if !n.s.opts.Plant.Has(plantNoRecord) {
		x.core.RecordWith(n.recording)
	}
	n.exec = x
	return x
}

// defaultActions is node-action-limit on a simulated machine.
const defaultActions = 8

// held is what the journal of the machine says.
func (n *node) held() []lrmcore.Leftover {
	if n.exec == nil {
		return nil
	}
	held := n.exec.core.Held()
	if n.recording() != nil {
		held = slices.DeleteFunc(held, func(l lrmcore.Leftover) bool { return !slices.Contains(n.recorded, l.Op.Resource) })
	}
	return held
}

var errJournal = errors.New("no space left on device")

// recording says why the journal cannot be written, or is nil.
func (n *node) recording() error {
	if n.unwritable > n.s.now {
		return errJournal
	}
	return nil
}

// failJournal lets writes to the journal fail until a time: it lists nothing new.
func (n *node) failJournal(until int64) {
	n.recorded = exclusion.Names(n.held())
	n.unwritable = max(n.unwritable, until)
}

// after runs f after a delay, when the executor's process runs.
func (x *executor) after(delay int64, f func()) {
	if x.d != nil {
		x.n.daemonAfter(x.d, delay, f)
		return
	}
	x.n.machineAfter(delay, func() {
		if x.n.exec == x {
			f()
			x.n.guardCheck()
		}
	})
}

// dispatch does what the core wants, and asks to be called again.
func (x *executor) dispatch() {
	n := x.n
	kill, force := x.core.Step(n.now())
	for _, id := range kill {
		if o := x.flight[id]; o != nil {
			o.cut()
		}
	}
	for _, op := range force {
		x.force(op)
	}
	for _, e := range x.core.Tick(n.now()) {
		x.execute(e)
	}
	due, ok := x.core.Due()
	if !ok || due.Equal(x.due) {
		return
	}
	x.due = due
	x.gen++
	gen := x.gen
	x.after(n.clk.until(n.s.now, n.local()+int64(due.Sub(n.now()))), func() {
		if x.gen == gen {
			x.due = time.Time{}
			x.dispatch()
		}
	})
}

// execute begins an operation, after the stop that an earlier executor has left running.
func (x *executor) execute(e *lrmcore.Execution) {
	n := x.n
	o := &operation{x: x, exec: e, began: n.s.now, inst: n.instance(e.Op().Resource)}
	x.flight[e.CallID()] = o
	orphan := n.orphans[e.Op().Resource]
	if orphan == nil || orphan.over || e.Op().Name == lrmcore.Incoming {
		o.pass()
		return
	}
	orphan.then = func() {
		x.after(0, func() {
			if !o.over {
				o.pass()
			}
		})
	}
	if limit := int64(e.Op().Timeout); limit > 0 {
		x.after(limit, func() {
			if o.over || orphan.over {
				return
			}
			o.finish(lrmcore.Result{RC: lrmcore.ErrGeneric, Status: lrmcore.TimedOut, ExitReason: "the stop that an earlier daemon began has not ended"})
			if n.s.checks.broken = true; e.Op().Name == "stop" {
				orphan.cut()
			}
		})
	}
}

// pass takes an operation through the gate: what may bring a resource up asks the membership
// layer first, at this very moment.
func (o *operation) pass() {
	n, d, e := o.x.n, o.x.d, o.exec
	if !activates(e.Op().Name) && e.Op().Name != lrmcore.Incoming || e.Op().WithoutLease && !n.s.opts.Plant.Has(plantGateServed) {
		o.begin()
		return
	}
	in := d.node.Commanded(e.Op())
	d.run(func() {
		err := d.m.MayStart(n.local(), agree.Ballot(in))
		if n.s.opts.Plant.Has(PlantWake) && n.s.now == max(n.frozen, n.hung) {
			err = nil
		}
		d.owner(func() {
			switch {
			case o.over: // killed meanwhile
			case err != nil:
				o.finish(lrmcore.Result{RC: lrmcore.ErrGeneric, Status: lrmcore.Failed, Refused: true, ExitReason: err.Error()})
			default:
				n.s.checks.gated(d, e.Op(), in)
				o.begin()
			}
		})
	})
}

// observeFor is how long force waits for a file system or a unit to be gone.
const observeFor = 200 * time.Millisecond

// force takes a resource away, and tells the core what the kernel shows of it then.
func (x *executor) force(op lrmcore.Op) {
	n, i := x.n, x.n.instance(op.Resource)
	check := lrmcore.Result{Op: op, LastRun: n.now()}
	answer := func() {
		x.core.Forced(check, n.now())
		x.dispatch()
	}
	if i == nil {
		x.after(n.moment(), answer)
		return
	}
	i.takeAway("by force")
	x.after(n.moment(), func() {
		if check.Seen = i.observe(&op); n.s.opts.Plant.Has(plantMonitorProof) && i.monitor() == lrmcore.NotRunning && !i.rsc.address {
			check.Seen = lrmcore.UnitEmpty
		}
		if check.Seen != lrmcore.Present {
			answer()
			return
		}
		x.after(min(int64(observeFor), i.closesIn()), func() {
			check.Seen = i.observe(&op)
			answer()
		})
	})
}
