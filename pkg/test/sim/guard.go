package sim

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/node/exclusion"
	"github.com/quorate/quorate/pkg/node/nodecore"
)

// guard is the second process of a node. Its decisions are those of [exclusion.Watch], and
// its stops those of the executor's core.
type guard struct {
	on   bool
	plan *exclusion.Plan
	// What it shares with the daemon, by the node's clock; 0: none.
	stop, pulse, intervened int64
	abandoned, selfFence    bool
	// woke is when its machine last woke from a freeze.
	woke int64

	watch exclusion.Watch
	exec  *executor // its own, once it stops resources
	due   int64     // when it looks next, 0: never
}

func (g *guard) setLease(n *node, stop int64) {
	g.stop = stop
	g.lookInTime(n)
}

// firstDeadline is that of quick addresses, or else the end of the lease.
func (g *guard) firstDeadline() int64 {
	if g.plan == nil || g.stop == 0 {
		return g.stop
	}
	return g.stop - int64(g.plan.Lead.Deadline)
}

func (g *guard) lookInTime(n *node) {
	if due := g.firstDeadline(); g.due == 0 || g.due > due {
		n.guardAt(due)
	}
}

// guardAt makes the guard look at a time of the node's clock.
func (n *node) guardAt(local int64) {
	g := n.guard
	if local == exclusion.Never {
		g.due = 0
	} else if local != g.due {
		g.due = local
		n.machineAfter(n.clk.until(n.s.now, local), func() {
			if n.guard == g && g.due == local {
				g.due = 0
				n.guardCheck()
			}
		})
	}
}

func (n *node) guardCheck() { n.guardLook(false) }

// guardLook is one look of the guard; late tells that the machine was frozen.
func (n *node) guardLook(late bool) {
	g, now := n.guard, n.local()
	if !g.on || g.plan == nil {
		return
	}
	if late {
		g.woke = now
	}
	if now < g.firstDeadline() && n.d != nil && !g.watch.Pending() {
		n.guardAt(g.firstDeadline())
		return
	}
	held := n.held()
	v := g.watch.Look(g.plan, exclusion.Sight{Now: now, LeaseEnd: g.stop, Pulse: g.pulse, Late: late, Held: held})
	for _, op := range slices.Concat(v.Withdraw, v.Kill) {
		if g.intervened = g.stop; n.instance(op.Resource) != nil {
			i := n.instance(op.Resource)
			i.takeAway("by the guard")
			i.overdue = i.overdue || i.active && g.wokeTooLate(held, op.Resource) // only a watchdog could have prevented that
		}
	}
	for _, op := range v.Withdraw {
		g.watch.Withdrawn(op.Resource)
	}
	n.guardAt(v.Next)
	if len(v.Reset) > 0 {
		n.s.checks.resetting(n, v.Reset)
	}
	for _, name := range v.Reset {
		if i := n.instance(name); i != nil && n.s.sc.NoReset {
			n.s.tell(n, "cannot reset itself for %s", name)
			i.overdue = i.active || i.expected
		}
	}
	switch {
	case len(v.Reset) > 0 && !n.s.sc.NoReset:
		n.reset(fmt.Sprintf("%v cannot be stopped", v.Reset))
	case n.d != nil && v.Hung:
		n.s.checks.needs("the guard of %s kills its daemon", n.name)
		g.abandoned = true
		n.kill("the daemon is killed by the guard")
		n.restart()
	case n.d == nil:
		n.guardAlone(v, held)
	}
}

// wokeTooLate reports whether the machine was frozen until after the deadline of a resource.
func (g *guard) wokeTooLate(held []lrmcore.Leftover, resource string) bool {
	return slices.ContainsFunc(held, func(l lrmcore.Leftover) bool {
		return l.Op.Resource == resource && g.woke > g.watch.LeaseEnd(g.stop)+int64(g.plan.Times(&l.Op, l.Promoted).Deadline)
	})
}

// guardAlone is the rest of a look when the daemon is dead.
func (n *node) guardAlone(v exclusion.Verdict, held []lrmcore.Leftover) {
	g := n.guard
	switch g.watch.Duty(v, exclusion.Orphan{Holds: len(g.plan.Goes(held)) > 0, Due: n.local() >= g.stop || g.abandoned,
		Stopping: g.exec != nil, Stopped: g.exec != nil && !g.exec.core.Progress().Busy}) {
	case exclusion.Finish:
		if g.on = false; g.selfFence && n.s.sc.Watchdog {
			n.reset("its daemon has asked for it")
		}
	case exclusion.GiveUp:
		g.on = false
	case exclusion.Stop:
		n.s.tell(n, "the guard stops %v: the daemon is dead", exclusion.Names(g.plan.Goes(held)))
		g.exec = n.newExecutor(nil, func(r lrmcore.Result) { n.s.checks.excuse(base(r.Op.Resource), 0) })
		g.exec.core.StopBy(g.plan.StopPlan(exclusion.Occasion{LeaseEnd: epoch.Add(time.Duration(g.watch.LeaseEnd(g.stop))), Leave: n.now()}), n.now())
		g.exec.dispatch()
	}
}

// daemonGone is the end of the daemon as the guard sees it.
func (n *node) daemonGone() {
	g := n.guard
	g.stop = cmp.Or(g.stop, n.local())
	n.machineAfter(0, n.guardCheck)
}

// succeed reports whether a new daemon can start: it keeps what is running, or the guard
// has stopped that.
func (n *node) succeed() bool {
	g := n.guard
	if n.s.opts.Plant.Has(PlantOrphan) {
		n.exec = nil
		return true
	}
	if !g.on || g.plan == nil || g.exec == nil && g.plan.Adopts(n.held(), n.local() < g.stop && !g.abandoned && !g.selfFence) {
		return true
	}
	g.abandoned = true
	n.guardCheck()
	return false
}

// inheritance gives the node a new guard, and returns what the new daemon takes over.
func (n *node) inheritance(inPlace bool) (in nodecore.Inheritance) {
	old := n.guard
	n.guard = &guard{on: !n.arbiter && !n.s.opts.Plant.Has(PlantNoGuard), plan: old.plan}
	if len(n.held()) > 0 {
		if in.Plan = old.plan; n.local() < old.stop || old.plan != nil && len(old.plan.NeedLease(n.held())) < len(old.plan.Goes(n.held())) {
			in.LeaseEnd = epoch.Add(time.Duration(old.stop))
			n.guard.setLease(n, old.stop)
		}
	}
	if (inPlace || in.Plan != nil) && !n.s.opts.Plant.Has(plantForgetAttributes) {
		in.Attributes = n.attributes
	}
	if nodecore.EvidenceLasts(time.Duration(n.local()-n.lastRun), n.timing.Deadtime, inPlace || in.Plan != nil) && !n.s.opts.Plant.Has(plantForgetEvidence) {
		in.Evidence = n.evidence
	}
	return in
}

// reset reboots the machine by its own decision.
func (n *node) reset(why string) {
	n.s.tell(n, "resets itself: %s", why)
	n.crash()
	n.machineAfterCrash()
}

// restart is what the init system does about a daemon that ended by itself.
func (n *node) restart() {
	n.machineAfter(n.r.between(int64(n.timing.Deadtime)/100, int64(n.timing.Deadtime)), func() {
		if n.d == nil && !n.absent && !n.stopped {
			n.startDaemon()
		}
	})
}
