package sim

import (
	"time"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/lrm"
)

// executor is the local resource manager of a daemon or of a guard: its core, with models
// in place of agents.
type executor struct {
	n      *node
	d      *daemon // nil for a guard's
	core   *lrm.Core
	flight map[int]*operation // under way, by call
	gen    int
	due    time.Time
}

// newExecutor takes over the journal of the machine, and kills the agents that the
// executor before it has left.
func (n *node) newExecutor(d *daemon, report func(lrm.Result)) *executor {
	x := &executor{n: n, d: d, core: lrm.NewCore(defaultActions, report), flight: map[int]*operation{}}
	for _, l := range n.held() {
		x.core.Inherit(l)
	}
	if old := n.exec; old != nil {
		for _, id := range sortedCalls(old.flight) {
			old.flight[id].cut()
		}
	}
	n.exec = x
	return x
}

// defaultActions is node-action-limit on a simulated machine.
const defaultActions = 8

// held is what the journal of the machine says.
func (n *node) held() []lrm.Leftover {
	if n.exec == nil {
		return nil
	}
	return n.exec.core.Held()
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

// execute begins an operation; what may bring a resource up asks the membership
// layer first, at this very moment.
func (x *executor) execute(e *lrm.Execution) {
	n, d := x.n, x.d
	o := &operation{x: x, exec: e, began: n.s.now, inst: n.instance(e.Op().Resource)}
	x.flight[e.CallID()] = o
	if !activates(e.Op().Name) {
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
				o.finish(lrm.Result{RC: lrm.ErrGeneric, Status: lrm.Failed, Refused: true, ExitReason: err.Error()})
			default:
				n.s.checks.gated(d, e.Op(), in)
				o.begin()
			}
		})
	})
}

// force kills a resource and asks its monitor.
func (x *executor) force(op lrm.Op) {
	n, i := x.n, x.n.instance(op.Resource)
	op.Name = "monitor"
	check, took := lrm.Result{Op: op, RC: lrm.NotRunning, LastRun: n.now(), ExitReason: "its monitor does not find it stopped"}, int64(n.timing.StopBound/200)
	if i != nil {
		i.takeAway("by force")
	}
	switch {
	case i == nil || i.rsc.address:
	case n.has(op.Resource, "hangs", "monitor"):
		check.RC, check.Status, took = lrm.ErrGeneric, lrm.TimedOut, int64(op.Timeout)
	case n.has(op.Resource, "fails", "monitor"):
		check.RC = lrm.ErrGeneric
	default:
		check.RC = i.monitor()
	}
	x.after(took, func() {
		x.core.Forced(check, n.now())
		x.dispatch()
	})
}
