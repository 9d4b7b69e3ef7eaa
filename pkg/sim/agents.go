package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/pkg/attrd"
	"github.com/quorate/quorate/pkg/controller"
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

// agentFault is something that an agent does wrong on one node.
type agentFault struct{ resource, kind, op string }

// operation is an execution of an agent.
type operation struct {
	x     *executor
	exec  *lrm.Execution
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

// readResources finds the primitives of the configuration.
func (s *sim) readResources(root *cib.Element) error {
	var walk func(e *cib.Element, shared bool)
	walk = func(e *cib.Element, shared bool) {
		for _, c := range e.Children {
			switch c.Name {
			case "primitive":
				// A fence device is nothing that two nodes could hurt.
				r := &resource{name: c.ID(), cloned: shared, shared: shared || c.Get("class") == "stonith", start: defaultStart, stop: defaultStop, downAt: -1}
				r.traits = s.sc.traits[r.name]
				r.address = agents.IsAddress(c.Get("class"), c.Get("provider"), c.Get("type")) && !r.traits.has(scripted)
				if m, ok := s.sc.Models[r.name]; ok {
					r.start, r.stop = m.Start, m.Stop
				}
				s.rsc[r.name] = r
				s.order = append(s.order, r.name)
			case "group":
				walk(c, shared)
				if !shared && ordered(c) {
					last := ""
					for _, p := range c.Children {
						if p.Name == "primitive" {
							s.rsc[p.ID()].after, last = last, p.ID()
						}
					}
				}
			case "clone", "master":
				first := len(s.order)
				walk(c, true)
				for _, name := range s.order[first:] {
					s.rsc[name].readClone(c)
				}
			}
		}
	}
	if sec := root.Path("configuration", "resources"); sec != nil {
		walk(sec, false)
	}
	slices.Sort(s.order)
	s.dependents(root)
	if err := s.readFronts(); err != nil {
		return err
	}
	for name := range s.sc.Models {
		if s.rsc[name] == nil {
			return fmt.Errorf("scenario: the configuration has no primitive %q", name)
		}
	}
	return nil
}

// readClone notes what the clone of a resource allows.
func (r *resource) readClone(clone *cib.Element) {
	r.everywhere, r.promotable = true, clone.Name == "master"
	clone.Walk(func(e *cib.Element) bool {
		switch value := e.Get("value"); e.Get("name") {
		case "clone-max", "clone-node-max", "globally-unique":
			r.everywhere = false
		case "promotable":
			r.promotable, _ = cib.ParseBool(value) // anything else is false
		case "promoted-max", "master-max":
			r.multiPrimary = value != "1"
		}
		return true
	})
}

// ordered reports whether the members of a group start one after another.
func ordered(group *cib.Element) bool {
	yes := true
	for _, c := range group.Children {
		if c.Name == "meta_attributes" {
			for _, v := range c.Children {
				yes = yes && (v.Get("name") != "ordered" || v.Get("value") == "true")
			}
		}
	}
	return yes
}

// base is the configured name of a resource's instance.
func base(name string) string {
	if i := strings.LastIndexByte(name, ':'); i > 0 {
		name = name[:i]
	}
	return original(name)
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

// begin lets the agent work.
func (o *operation) begin() {
	n, s, op := o.x.n, o.x.n.s, o.exec.Op()
	o.begun = true
	if o.inst == nil { // an orphan of the configuration
		o.x.after(int64(monitorTime), func() { o.finish(lrm.Result{RC: missing(op.Name)}) })
		return
	}
	if op.Name == lrm.Incoming {
		o.inst.expected = true
		o.finish(lrm.Result{})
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
		return lrm.NotRunning
	}
	return lrm.OK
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
	r := lrm.Result{Status: lrm.Done}
	fails := n.has(op.Resource, "fails", op.Name) || i.damaged && op.Name != "monitor"
	// Nothing could notice the false start of a service that has no status.
	lies := n.has(op.Resource, "lies", op.Name) && (op.Name != "start" || !i.rsc.traits.has(statusless))
	switch {
	case timeout:
		n.s.checks.broken = true
		r.RC, r.Status, r.ExitReason = lrm.ErrGeneric, lrm.TimedOut, fmt.Sprintf("%s did not end within %s", op.Name, op.Timeout)
		if o.killed(); n.s.quiet && op.Name == "stop" { // it has hung since before the repair, and the operator may have left
			n.s.tidy(0)
		}
	case op.Name == "monitor":
		r.RC = i.monitor()
		switch {
		case i.rsc.traits.has(statusless):
			r.Output = "Usage: " + op.Type + " {start|stop}"
		case lies && r.RC == lrm.NotRunning:
			r.RC = lrm.NotRunning // it never invents what is not there: two would be active
		case lies:
			r.RC = lrm.NotRunning
			i.rogue = i.rogue || op.Interval == 0 // a probe is all that finds what the node has not started
		case fails:
			r.RC = lrm.ErrGeneric
		case i.rogue: // a second owner that the lie has caused is excused until one of them stops
			i.rogue = i.elsewhere() || i.promoted && slices.ContainsFunc(i.n.s.nodes, func(x *node) bool { return x != i.n && x.res[i.rsc.name].mayBePromoted() })
		}
	case fails, op.Name == "migrate_to" && !o.moved, op.Name == "migrate_from" && !i.active:
		r.RC = lrm.ErrGeneric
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
func (o *operation) finish(r lrm.Result) {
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
	o.finish(lrm.Result{RC: lrm.ErrGeneric, Status: lrm.Failed, ExitReason: o.exec.Op().Name + " was killed"})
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
func (d *daemon) result(r lrm.Result) {
	d.unread++
	deliver := func() {
		if d.unread--; d.n.s.traced() {
			d.n.s.logf(d.n, "lrmd: %s rc=%d status=%d refused=%v %s", r.Op.Key(), r.RC, int(r.Status), r.Refused, r.ExitReason)
		}
		if r.Refused {
			d.node.Result(&r)
			return
		}
		if r.Status != lrm.Cancelled && (r.Status != lrm.Done || r.Failure()) {
			d.n.s.checks.excuse(base(r.Op.Resource), 0)
			if r.Op.Name == "monitor" && r.Op.Interval == 0 {
				d.doubtful[base(r.Op.Resource)] = true
			}
		} else if r.Status == lrm.Done && !(r.Op.WithoutLease && r.RC == lrm.NotRunning) { // no DC hears of that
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

// checkCommand notes a command of the DC for invariant I5.
func (d *daemon) checkCommand(e *controller.Execute) {
	s, key := d.n.s, e.Op.TransitionKey
	if d.executed[key] && key != "" && !e.Op.WithoutLease { // the node repeats its own operations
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

// primitives lists the primitives of a configuration, sorted.
func primitives(root *cib.Element) []string {
	return primitivesThat(root, func(*cib.Element) bool { return true })
}

// FenceDevices lists the fence devices of a configuration, sorted.
func FenceDevices(root *cib.Element) []string {
	return primitivesThat(root, func(e *cib.Element) bool { return e.Get("class") == "stonith" })
}

func primitivesThat(root *cib.Element, is func(*cib.Element) bool) (out []string) {
	var walk func(e *cib.Element)
	walk = func(e *cib.Element) {
		for _, c := range e.Children {
			switch {
			case c.Name == "primitive" && is(c):
				out = append(out, c.ID())
			case c.Name != "bundle": // a cluster does not execute them
				walk(c)
			}
		}
	}
	if sec := root.Path("configuration", "resources"); sec != nil {
		walk(sec)
	}
	slices.Sort(out)
	return out
}

// dependents finds the sets of resources that depend on one another: the members
// of a group, and what constraints name together.
func (s *sim) dependents(root *cib.Element) {
	for i, name := range s.order {
		s.rsc[name].set = i
	}
	join := func(names []string) {
		names = slices.DeleteFunc(slices.Clone(names), func(n string) bool { return s.rsc[n] == nil })
		for _, n := range names {
			from, to := s.rsc[n].set, s.rsc[names[0]].set
			for _, r := range s.rsc {
				if r.set == from {
					r.set = to
				}
			}
		}
	}
	inside := map[string][]string{} // primitives by the id of what holds them
	if sec := root.Path("configuration", "resources"); sec != nil {
		sec.Walk(func(e *cib.Element) bool {
			switch e.Name {
			case "primitive", "group", "clone", "master":
				for _, p := range primitives(cib.New("cib").WithChild(cib.New("configuration").WithChild(cib.New("resources").WithChild(e)))) {
					inside[e.ID()] = append(inside[e.ID()], p)
				}
				join(inside[e.ID()])
			}
			return true
		})
	}
	if sec := root.Path("configuration", "constraints"); sec != nil {
		for _, c := range sec.Children {
			var names []string
			if c.Name == "rsc_colocation" || c.Name == "rsc_order" || c.Name == "rsc_ticket" {
				c.Walk(func(e *cib.Element) bool {
					for _, a := range []string{"rsc", "with-rsc", "first", "then", "id"} {
						names = append(names, inside[e.Get(a)]...)
					}
					return true
				})
			}
			join(names)
		}
	}
}
