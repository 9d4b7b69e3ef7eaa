package sim

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/node/controller"
	"github.com/quorate/quorate/pkg/node/exclusion"
	"github.com/quorate/quorate/pkg/node/nodecore"
)

// daemon is one life of the daemon of a node: the agreement with its runner, and the
// node core.
type daemon struct {
	n   *node
	inc uint64
	// born is when it started.
	born int64
	// overdue is what became due while it hung or was frozen, oldest first.
	overdue []func()

	// The runner.
	m        *agree.Machine
	app      *app
	writing  bool
	pumping  bool
	inbox    []func()
	timerAt  int64
	timerSet bool
	timerGen int
	token    uint64
	waiting  map[uint64]func(outcome)
	told     int64
	onLeft   func()
	// The sender of beats.
	beat                       agree.Beat
	vouched, beatDue, lastBeat int64
	silent                     bool // leaving

	// The owner.
	node     *nodecore.Node      // nil on an arbiter
	ctl      *controller.Machine // the node's, like edits
	edits    *nodecore.Edits
	x        *executor
	unread   int // results on their way to the node
	view     ccm.View
	changed  bool // the state is new
	tickGen  int
	tickAt   int64
	editNo   int
	ending   bool
	asked    bool     // to stop in order, which may have to wait for a quorum
	todo     []func() // for the owner
	owning   bool
	executed map[string]bool
	// doubtful are the resources whose newest probe here failed: they may be active.
	doubtful map[string]bool
	spared   map[string]bool // strikes that are given up
	// fronts are those that it listens for, and renewed is when it last renewed their lifetimes.
	fronts  []exclusion.Front
	renewed int64
}

func newDaemon(n *node, inc uint64, inherited nodecore.Inheritance) *daemon {
	d := &daemon{n: n, born: n.s.now, inc: inc, waiting: map[uint64]func(outcome){}, executed: map[string]bool{}, doubtful: map[string]bool{}, spared: map[string]bool{}}
	d.app = &app{s: n.s, rep: nodecore.NewState(d.stateChanged, d.stateChanged)}
	if n.arbiter {
		return d
	}
	d.x = n.newExecutor(d, d.result)
	d.node = nodecore.New(nodecore.Config{Incarnation: inc, Inherited: inherited, Means: exclusion.Means{Timing: n.timing, Watchdog: n.s.sc.Watchdog, Reset: !n.s.sc.NoReset},
		Controller: controller.Config{Self: n.name, UUID: "id-" + n.name, TransitionerID: fmt.Sprintf("%s-%d", n.name, inc), Candidate: n.s.config,
			Version: "simulated", Stack: "quorate", Secretive: n.s.opts.Plant.Has(PlantNoInFlight)}}, d.app.rep, d)
	d.ctl, d.edits = d.node.Controller, d.node.Edits
	return d
}

// stateChanged wakes the owner.
func (d *daemon) stateChanged() {
	if !d.changed {
		d.changed = true
		d.n.daemonAfter(d, 0, func() { d.owner(func() { d.changed = false }) })
	}
}

// now is the time for what measures durations.
func (d *daemon) now() time.Time { return d.n.now() }

func (d *daemon) start() {
	d.view = ccm.ViewOf(d.m.View())
	d.owner(func() {
		d.node.Start()
		d.takeView(d.view)
	})
	d.pump()
}

// owner does something as the goroutine that owns the controller: now, or after
// what that is at. Then it carries out what the controller wants, in order, until
// that wants nothing more.
func (d *daemon) owner(f func()) {
	if d.ctl == nil || d.ending {
		return // an arbiter decides nothing
	}
	d.todo = append(d.todo, f)
	if d.owning {
		return
	}
	d.owning, d.n.lastRun = true, d.n.local()
	for len(d.todo) > 0 && d.n.d == d && d.n.s.stats.Violation == nil {
		f := d.todo[0]
		if d.todo = d.todo[1:]; len(d.todo) == 0 {
			d.todo = nil
		}
		f()
		d.node.Settle()
		if d.n.s.opts.Plant.Has(plantTimeOnly) {
			d.ctl.Exclusion(d.node.Rules(), nil)
		}
		if rules := d.node.Rules(); rules != nil && d.n.s.opts.Plant.Has(plantForgetEdits) {
			rules.Epochs, rules.Digests = exclusion.Epochs{}, nil
		}
	}
	d.owning = false
	d.setTick()
}

// setTick asks for a tick of the owner; events in between never put it off.
func (d *daemon) setTick() {
	if d.n.d != d {
		return
	}
	at := d.n.local() + int64(d.node.NextTick())
	if quick := d.node.QuickTick(); !quick.IsZero() {
		at = min(at, d.n.local()+int64(max(0, quick.Sub(d.Now()))))
	}
	if d.tickAt != 0 && d.tickAt <= at {
		return
	}
	d.tickAt = at
	d.tickGen++
	gen := d.tickGen
	d.n.atLocal(d, at, func() {
		if d.tickGen == gen {
			d.tickAt = 0
			d.owner(d.node.Tick)
		}
	})
}

// mail sends a message to the owner of a member, this node included.
func (d *daemon) mail(to string, deliver func(to *daemon)) {
	n, s := d.n, d.n.s
	if to == n.name {
		n.daemonAfter(d, 1000, func() { d.owner(func() { deliver(d) }) })
		return
	}
	peer := d.addressed(to)
	if peer == nil || peer.d == nil {
		return
	}
	s.net.message(n, peer, classBulk, func(x *daemon) {
		peer.daemonAfter(x, 0, func() { // through its runner
			x.run(func() { x.owner(func() { deliver(x) }) })
		})
	})
}

// schedule runs the policy engine; the answer comes back later.
func (d *daemon) schedule(e controller.Schedule) {
	s := d.n.s
	_, decision, err := e.Run()
	s.stats.Plans++
	took := int64(15 * time.Millisecond)
	if !s.sc.Steady {
		took = d.n.r.between(int64(time.Millisecond), int64(30*time.Millisecond))
	}
	d.n.daemonAfter(d, took, func() {
		d.owner(func() { d.ctl.Scheduled(d.now(), e.Serial, decision, err) })
	})
}

// certify asks which lost nodes have let go; without an answer within a second
// nobody has.
func (d *daemon) certify(in ccm.Instance) {
	done := false
	finish := func(o outcome) {
		if !done {
			done = true
			d.owner(func() { d.node.Certified(in, o.expired) })
		}
	}
	token := d.ask(func(token uint64) { d.m.Certify(d.n.local(), token, agree.Ballot(in)) }, finish)
	d.n.daemonAfter(d, int64(time.Second), func() {
		if !done {
			delete(d.waiting, token)
			d.run(func() { d.m.Forget(token) })
			finish(outcome{})
		}
	})
}

// Propose implements [nodecore.Membership].
func (d *daemon) Propose(id string, op []byte, done func(error)) {
	answered := false
	once := func(err error) {
		if !answered {
			answered = true
			d.owner(func() { done(err) })
		}
	}
	bound := nodecore.EditTimeout
	ask := func(token uint64) { d.m.Propose(d.n.local(), token, id, op) }
	if c, ok := nodecore.DecodeVoter(op); ok {
		bound += 2 * d.n.s.timing.Takeover
		ask = func(token uint64) { d.m.ChangeVoter(d.n.local(), token, id, c) }
	}
	token := d.ask(ask, func(o outcome) { once(o.err) })
	d.n.daemonAfter(d, int64(bound), func() {
		if !answered {
			delete(d.waiting, token)
			d.run(func() { d.m.Forget(token) })
			once(agree.ErrUnknown)
		}
	})
}

// takeView gives the controller a newly installed view.
func (d *daemon) takeView(v ccm.View) {
	d.view = v
	d.node.View(v)
}
