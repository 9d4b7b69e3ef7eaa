package sim

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
)

// resource is a primitive of the configuration, as its agent behaves.
type resource struct {
	name string
	// cloned: it is a clone's or promotable. shared: it may be active on several nodes.
	cloned, shared bool
	// everywhere: its clone may have an instance on every node. multiPrimary: more than
	// one may be promoted.
	address, everywhere, promotable, multiPrimary bool
	// startTime and stopTime are how long its operations take, at most.
	start, stop time.Duration
	traits      traits
	// set is equal for resources that depend on one another.
	set int
	// after is the member before it in its ordered group.
	after string
	// served: it may be started and kept without quorum.
	served bool
	exposure
	// What is counted.
	owner   string // where it was active last
	downAt  int64  // since when it is active nowhere, -1: it is
	everRan bool
}

// instance is what is true of a resource on one node, or of one of the copies of a clone
// there.
type instance struct {
	n   *node
	rsc *resource
	// name is that of the copy, such as web:1, where copies are told apart.
	name string
	// active: it does its work here. promoted: and is the promoted one.
	active, promoted bool
	// rogue: it is active although its agent said that it is not any more;
	// the cluster cannot know.
	rogue bool
	// released: it was stopped at the end of the lease, and not begun since.
	released bool
	// doubtedUntil is how long commands may arrive from a DC that took it as active after a failed probe.
	doubtedUntil int64
	// stray: it was started at boot, and the cluster has not yet had the time to deal with it.
	// overdue: it has outlived its deadline on a machine that nothing could reset.
	stray, overdue bool
	// closing: its shutdown has begun. forced: force was used, and stopKilled: a stop was
	// killed, since it was last started.
	closing, forced, stopKilled bool
	closed                      int64 // when the shutdown will be over
	// killedAs are the names under which stops were killed; a start under a newer one does not settle them.
	killedAs []string
	// stopFailed: its last stop did not succeed.
	stopFailed bool
	// lastStopAs is the name that the resource had in that stop.
	lastStopAs string
	// runsAs is the definition with which it was last started or found.
	runsAs definition
	// expected: this node was told that it migrates here, and has not stopped it since.
	expected bool
	// crashed: it has ended by itself, and has not been active since.
	crashed bool
	// damaged is the state that a [fragile] service is left in.
	damaged bool
	// life counts how often it has ended, and ended is when it last did.
	life  int
	ended int64
	// renewed is when a served address got its lifetime; lapsed: that has ended, and no daemon has noticed.
	renewed int64
	lapsed  bool
	// op is what its agent is doing.
	op *operation
	// stops are all that have begun and may be under way: after a rename, one for each name.
	stops []*operation
}

// busy reports whether the resource is active here, or may be about to.
func (i *instance) busy() bool {
	return i.active || i.op != nil && activates(i.op.exec.Op().Name) && i.op.begun
}

// mayBePromoted reports whether the instance is promoted, or its promotion has begun.
func (i *instance) mayBePromoted() bool {
	return i.promoted || i.op != nil && i.op.exec.Op().Name == "promote" && i.op.begun
}

// elsewhere reports whether the resource is also active on another node, or about to be, and must not.
func (i *instance) elsewhere() bool {
	return !i.rsc.shared && slices.ContainsFunc(i.n.s.nodes, func(x *node) bool { return x != i.n && x.res[i.rsc.name].busy() })
}

// activates tells operations that make a resource active.
func activates(op string) bool { return op == "start" || op == "promote" || op == "migrate_from" }

// base is the configured name of a resource's instance.
func base(name string) string {
	return original(cib.BaseID(name))
}

// instance finds what is true of a resource, or of one copy of a clone, here; nil if it is
// not known.
func (n *node) instance(name string) *instance {
	name = original(name)
	i := n.res[name]
	if of := n.res[base(name)]; i == nil && of != nil {
		i = &instance{n: n, rsc: of.rsc, name: name}
		n.res[name] = i
		at, _ := slices.BinarySearchFunc(n.copies, name, func(c *instance, name string) int { return strings.Compare(c.name, name) })
		n.copies = slices.Insert(n.copies, at, i)
	}
	return i
}

// instances are all of them, in an order that does not vary.
func (n *node) instances() []*instance {
	out := make([]*instance, 0, len(n.s.order)+len(n.copies))
	for _, name := range n.s.order {
		out = append(out, n.res[name])
	}
	return append(out, n.copies...)
}

// apply makes an operation's effect true.
func (i *instance) apply(op string) {
	switch op {
	case "start":
		i.set(true)
	case "stop":
		i.set(false)
	case "promote":
		i.promoted = i.active
		i.n.s.tell(i.n, "%s is promoted", i.name)
		i.n.s.checks.promoted(i.rsc)
	case "demote":
		i.promoted = false
		i.n.s.tell(i.n, "%s is demoted", i.name)
	}
}

// set makes the resource active here, or not.
func (i *instance) set(active bool) {
	if i.active == active {
		return
	}
	i.active, i.released, i.crashed = active, i.released && !active, false
	if !active {
		i.promoted, i.rogue, i.stray, i.overdue, i.closing = false, false, false, false, false
		i.runsAs = definition{}
		i.life, i.ended = i.life+1, i.n.s.now
		if i.forced {
			i.endStop()
		}
	}
	if i.n.s.checks.changed(i); i.rsc.served && i.rsc.address {
		if i.n.s.checks.servedChanged(i); active {
			i.added()
		}
	}
}
