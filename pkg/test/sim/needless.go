package sim

import (
	"slices"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// aftermath is how long after its end a fault may still cost something.
const aftermath = 10 * time.Minute

// noteStep notes whether a step is a fault. Planned work is none, nor is a second machine
// with the same name, nor an outage of all links that a cluster with a fence device rides out,
// nor are stalled disks while no view has to change.
func (c *checker) noteStep(e *Step) {
	s := c.s
	switch e.Verb {
	case "expect":
		return
	case "edit", "standby", "online", "maintenance", "restart", "reload", "twin", "cleanup", "unmanage":
		c.lastStep = s.now
		return
	case "stop", "shutdown":
		c.lastStep, c.stoppedUntil = s.now, max(c.stoppedUntil, s.now+int64(e.lasts()+aftermath))
		return
	case "outage":
		alone := s.now-c.lastStep > int64(2*s.sc.Deadtime) && !slices.ContainsFunc(s.sc.Steps, func(o Step) bool {
			return o.Upon != "" || o.Verb != "expect" && o.At > e.At && o.At < e.At+2*s.sc.Deadtime
		})
		if c.lastStep = s.now; alone && c.stoppedUntil < s.now && !s.sc.Watchdog && c.fenced && len(FenceDevices(s.sc.CIB)) > 0 &&
			!slices.ContainsFunc(s.nodes, func(n *node) bool { return e.lasts() > n.timing.Deadtime*7/10 }) {
			return
		}
	case "disk":
		if !slices.ContainsFunc(s.sc.Steps, mayChangeView) && !slices.ContainsFunc(s.nodes, func(n *node) bool { return n.d == nil || !n.d.view.Quorum }) {
			return
		}
	case "agent", "fail", "journal", "rename", "change":
		c.broken = true
	case "crash", "set":
		if e.For == 0 && (e.Verb == "crash" || e.Name == "stonith-action") { // the cluster gets over it
			c.faultUntil = max(c.faultUntil, s.now+int64(aftermath))
			return
		}
	}
	c.faultUntil = max(c.faultUntil, s.now+int64(e.lasts()+aftermath))
}

func mayChangeView(e Step) bool {
	return e.Kind != "stalled" && !slices.Contains([]string{"expect", "edit", "standby", "online", "cleanup"}, e.Verb)
}

// troubled reports whether a fault may still have consequences.
func (c *checker) troubled() bool {
	sc := c.s.sc
	return c.faultUntil > c.s.now || c.broken || sc.RandomViews || sc.DirectedViews || sc.Loose
}

// needs reports a violation if something drastic happens without a fault.
func (c *checker) needs(format string, a ...any) {
	if !c.troubled() {
		c.s.fail("needless", format+", although nothing has failed", a...)
	}
}

// stopping checks a stop or demotion that no DC has asked for.
func (c *checker) stopping(i *instance, op string) {
	c.excuse(i.rsc.name, i.rsc.stop)
	c.kept(i)
	if c.stoppedUntil < c.s.now {
		c.needs("%s begins a %s of %s by itself", i.n.name, op, i.name)
	}
}

// endsMigration reports whether the guest of an operation has migrated away, so that a stop costs nothing.
func (o *operation) endsMigration() bool {
	return !o.inst.active && slices.ContainsFunc(o.x.core.Held(), func(l lrmcore.Leftover) bool { return l.Op.Resource == o.exec.Op().Resource && l.Op.Migrated })
}

// forcing checks that force is used only on what another node could take over.
func (c *checker) forcing(i *instance) {
	if i.rsc.address {
		return
	}
	c.needs("%s is killed on %s", i.name, i.n.name)
	c.kept(i)
	if p := i.n.guard.plan; p != nil && p.Terms.Mode == exclusion.ByDevice && !c.excused(i) {
		c.s.fail("needless", "%s is killed on %s, although a device can fence that node", i.name, i.n.name)
	}
	if i.rsc.everywhere && !i.rsc.promotable {
		c.s.fail("needless", "%s is killed on %s, although it runs on every node", i.name, i.n.name)
	}
}

// kept checks that a node does not by itself stop what a resource needs that it keeps running.
func (c *checker) kept(needed *instance) {
	n := needed.n
	if n.guard.plan == nil || !needed.active {
		return
	}
	if n.faults[agentFault{needed.rsc.name, "lies", "monitor"}] > c.s.now {
		return // its probe calls it dead, and a stop is to prove that
	}
	for _, l := range n.held() {
		i := n.instance(l.Op.Resource)
		if i == nil || !i.active || i.op != nil || !n.guard.plan.Resources[l.Op.Resource].Unmanaged || !n.guard.plan.Times(&l.Op, l.Promoted).Keep {
			continue
		}
		for r := c.s.rsc[i.rsc.after]; r != nil; r = c.s.rsc[r.after] {
			if r == needed.rsc {
				c.s.fail("kept", "%s stops %s, which the unmanaged %s needs", n.name, needed.name, i.name)
			}
		}
	}
}

// resetting checks that no proof of a release could arrive by the deadline.
func (c *checker) resetting(n *node, resources []string) {
	if i := slices.IndexFunc(resources, func(name string) bool { i := n.instance(name); return i != nil && i.rsc.served }); i >= 0 {
		c.s.fail("needless", "%s resets itself for %s, which is served without quorum", n.name, resources[i])
	}
	if !slices.ContainsFunc(resources, func(name string) bool { i := n.instance(name); return i != nil && i.unprovable() }) {
		c.s.fail("needless", "%s resets itself for %v, although a proof of their release could have arrived", n.name, resources)
	}
}

// unprovable reports whether nothing that the node could do would show by now that it is stopped.
func (i *instance) unprovable() bool {
	n, t := i.n, i.rsc.traits
	switch {
	case n.faulty[i.rsc.name] > n.s.now, i.expected:
		return true
	case n.hangEnds <= n.s.now && n.s.now-n.hangEnds <= n.moment() && slices.ContainsFunc(n.held(), func(l lrmcore.Leftover) bool { return n.instance(l.Op.Resource) == i && l.Op.Name == "monitor" }):
		return true // the daemon has hung in the probe, and learns of it only after its deadline
	case n.unwritable > 0 && n.s.now-n.unwritable < int64(n.timing.StopBound) && !slices.Contains(n.recorded, i.name) && n.hangEnds > n.unwritable:
		return true // the daemon has hung before it could record what a probe had found, so the guard learns of it too late
	case i.crashed && slices.ContainsFunc(n.held(), func(l lrmcore.Leftover) bool { return n.instance(l.Op.Resource) == i && l.Op.Incoming }):
		return true // nothing has seen the guest arrive, so it may still be on its way
	case t.has(detached|filesystem) && n.hung > n.s.now && n.guard.woke > 0 && n.local()-n.guard.woke < int64(2*max(n.timing.StopBound, time.Second)):
		return true // after a freeze, the grace is too short to replace a daemon that hangs
	case i.daemonHungAfterForce():
		return true
	case t.has(detached|filesystem) && (i.active || n.s.now-i.ended < int64(n.timing.StopBound/10)):
		return true // force does not shorten its end, and a proof takes a moment
	}
	return i.stopKilled && !i.rsc.address && !t.has(filesystem|unit)
}

// daemonHungAfterForce reports whether the daemon hangs, and last showed progress after force was due
// and too recently for the guard to tell that from a delay, or to finish its own stop after killing it.
func (i *instance) daemonHungAfterForce() bool {
	n, g := i.n, i.n.guard
	silence, patience := time.Duration(n.local()-g.pulse), n.timing.StopBound/2
	unnoticed := n.d != nil && n.hung > n.s.now && silence < patience
	justKilled := n.d == nil && g.abandoned && silence >= patience && silence < patience+n.timing.StopBound/10
	forcedAtWaking := g.woke > 0 && g.pulse >= g.woke && n.local()-g.woke <= int64(max(n.timing.StopBound, time.Second))+n.moment()
	return (unnoticed || justKilled) && g.plan != nil && slices.ContainsFunc(n.held(), func(l lrmcore.Leftover) bool {
		return n.instance(l.Op.Resource) == i && (forcedAtWaking || g.pulse >= g.stop+int64(g.plan.Times(&l.Op, l.Promoted).Force))
	})
}

// promoted checks that a clone that may have one promoted instance has no more (I7).
func (c *checker) promoted(r *resource) {
	if !r.promotable || r.multiPrimary || c.unsafe && !c.fenced {
		return
	}
	var on []*node
	for _, n := range c.s.nodes {
		if !n.still && !n.spectre && !(c.unsafe && c.s.now < n.believedOff) && slices.ContainsFunc(n.instances(), func(i *instance) bool { return i.rsc == r && i.promoted && !c.excused(i) }) {
			on = append(on, n)
		}
	}
	if len(on) > 1 {
		c.s.fail("I7", "%s is promoted on %s", r.name, nodeNames(on))
	}
}
