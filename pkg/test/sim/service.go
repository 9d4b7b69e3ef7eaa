package sim

import (
	"math"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm/lrmcore"
)

// What follows is how a service ends, which is not always when its agent says so.

// shutDown begins a shutdown that ends by itself after a time, unless one is under way.
func (i *instance) shutDown(takes int64) {
	if !i.active || i.closing {
		return
	}
	i.closing, i.closed = true, i.n.s.now+takes
	life := i.life
	i.n.machineAfter(takes, func() {
		if i.life == life {
			i.set(false)
		}
	})
}

// stopTakes begins the work of a stop that would take that long, and returns how long it does take.
func (o *operation) stopTakes(took int64) int64 {
	i, n := o.inst, o.x.n
	switch {
	case i.closing && i.rsc.traits.has(filesystem|unit): // the executor waits for the kernel's word
		return i.closesIn()
	case i.closing:
		o.idle = true
		return n.moment()
	case i.forced && !i.active:
		return min(took, n.moment())
	case !i.rsc.traits.has(early|filesystem) || n.has(i.name, "fails", "stop") || n.has(i.name, "lies", "stop"):
	case n.has(i.name, "hangs", "stop"): // it is the service that hangs, beyond the agent's patience
		i.shutDown(int64(o.exec.Op().Timeout) + took)
	default:
		i.shutDown(took)
	}
	return took
}

// closesIn is how long its shutdown still takes.
func (i *instance) closesIn() int64 {
	if !i.closing {
		return math.MaxInt64
	}
	return i.closed - i.n.s.now
}

// observe is what the kernel or systemd shows of it.
func (i *instance) observe(op *lrmcore.Op) lrmcore.Observation {
	var gone lrmcore.Observation
	switch {
	case agents.Understood(op.Class, op.Provider, op.Type, op.Params):
		gone = lrmcore.AddressGone
	case i.rsc.traits.has(filesystem):
		gone = lrmcore.DeviceFree
	case i.rsc.traits.has(unit):
		gone = lrmcore.UnitEmpty
	default:
		return lrmcore.Unobserved
	}
	if i.active {
		return lrmcore.Present
	}
	return gone
}

// checkStop compares the result of a stop with what can be observed, as the executor does.
func (i *instance) checkStop(op *lrmcore.Op, r *lrmcore.Result) {
	if r.Succeeded() && (!i.rsc.address || op.StopKilled) {
		if r.Seen = i.observe(op); r.Seen == lrmcore.Present {
			r.RC = lrmcore.ErrGeneric
		}
	}
	i.stopFailed, i.lastStopAs = !r.Succeeded(), op.Resource
	i.expected = i.expected && i.stopFailed
}

// moment is how long something takes that has nothing to wait for.
func (n *node) moment() int64 { return int64(n.timing.StopBound / 200) }

// takeAway uses force on the resource here, and kills an agent that is starting it. A stop
// goes on, and ends as soon as the service is gone.
func (i *instance) takeAway(how string) {
	n := i.n
	if o := i.op; o != nil && o.exec.Op().Name != "stop" {
		o.finish(lrmcore.Result{RC: lrmcore.ErrGeneric, Status: lrmcore.Failed, ExitReason: o.exec.Op().Name + " was killed"})
	}
	i.forced = true
	switch {
	case !i.active:
		i.endStop()
	case !i.rsc.address && (i.rsc.traits.has(detached) || n.has(i.name, "fails", "force")):
	case i.rsc.traits.has(filesystem):
		n.s.checks.forcing(i)
		i.shutDown(n.r.between(int64(i.rsc.stop)/4, int64(i.rsc.stop)))
	default:
		n.s.tell(n, "%s is taken away %s", i.name, how)
		n.s.checks.forcing(i)
		i.set(false)
	}
}

// endStop lets a stop that is under way notice that the service is gone.
func (i *instance) endStop() {
	for _, o := range i.stops {
		if !o.over && !i.n.has(i.name, "hangs", "stop") {
			i.n.machineAfter(i.n.moment(), func() { o.done(false) })
		}
	}
}

// monitor is what the agent says when it has no fault.
func (i *instance) monitor() int {
	switch {
	case i.damaged:
		return lrmcore.FailedPromoted
	case i.closing || i.rsc.traits.has(statusless):
		return lrmcore.NotRunning
	case i.promoted:
		return lrmcore.RunningPromoted
	case i.active:
		return lrmcore.OK
	}
	return lrmcore.NotRunning
}

// reset is what a loss of power does.
func (i *instance) reset() {
	if i.op != nil {
		i.op.over = true
		i.op = nil
	}
	i.stops = nil
	if i.promoted && i.rsc.traits.has(fragile) && !i.n.s.quiet {
		i.damaged, i.n.s.checks.broken = true, true
		i.n.faulty[i.rsc.name] = int64(i.n.s.sc.Length + aftermath)
	}
	i.set(false)
	i.forced, i.overdue, i.expected, i.stopKilled, i.stopFailed = false, false, false, false, false
}

// migrate moves a guest to the target of the migration after a time. The hypervisors do that: it
// needs no daemon, and goes on when the agent is killed or the cluster's links are down.
func (o *operation) migrate(takes int64) {
	from, s := o.inst, o.x.n.s
	target := s.byName[o.exec.Op().Params["CRM_meta_migrate_target"]]
	if target == nil || !from.active {
		return
	}
	to, life, power := target.instance(from.name), from.life, target.power
	s.at(takes, func() {
		connected := target.power == power || from.rsc.traits.has(late) && !o.over
		if from.life != life || from.closing || from.n.still || !connected || !target.up || target.still || to.active {
			return
		}
		s.tell(from.n, "%s migrates to %s", from.name, target.name)
		o.moved = true
		to.rogue, to.stray = from.rogue || from.overdue, from.stray
		from.set(false)
		to.set(true)
	})
}

// autostart starts what is enabled on a machine that boots, without the cluster.
func (n *node) autostart() {
	for _, i := range n.instances() {
		if n.has(i.name, "enabled", "") {
			n.s.tell(n, "%s is started at boot", i.name)
			n.s.checks.excuse(i.rsc.name, time.Hour)
			i.stray = true
			i.set(true)
			n.s.checks.watchStray(i)
		}
	}
}
