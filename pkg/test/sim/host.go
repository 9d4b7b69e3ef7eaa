package sim

import (
	"cmp"
	"fmt"
	"log/slog"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/node/controller"
	"github.com/quorate/quorate/pkg/node/exclusion"
	"github.com/quorate/quorate/pkg/node/nodecore"
)

// What follows makes a simulated daemon a [nodecore.Host].

func (d *daemon) Now() time.Time { return d.now() }
func (d *daemon) Later(f func()) { d.owner(f) }

func (d *daemon) NewID() string {
	d.editNo++
	return fmt.Sprintf("%s-%d-%d", d.n.name, d.inc, d.editNo)
}

func (d *daemon) Schedule(e controller.Schedule) { d.schedule(e) }
func (d *daemon) Certify(in ccm.Instance)        { d.certify(in) }
func (d *daemon) Fence(o fencing.Order)          { d.strike(o) }
func (d *daemon) CancelFence(name string)        { d.spared[name] = true }

func (d *daemon) AfterCommit(done func()) {
	d.ask(d.m.AwaitCommit, func(outcome) { d.owner(done) })
}

func (d *daemon) AfterStored(in ccm.Instance, done func(error)) {
	d.ask(func(token uint64) { d.m.AwaitStored(token, agree.Ballot(in)) }, func(o outcome) { d.owner(func() { done(o.err) }) })
}

// Exit says good-bye, and ends the daemon when the others know.
func (d *daemon) Exit(suicide bool) {
	n := d.n
	released := d.x == nil || len(d.x.core.Active()) == 0 && len(d.x.core.InFlight()) == 0
	n.s.tell(n, "leaves, everything released: %v", released)
	d.ending, d.silent = true, true
	d.onLeft = func() {
		if n.d == d {
			n.stopped = !suicide
			n.kill("the daemon has ended")
			n.restart()
		}
	}
	n.daemonAfter(d, int64(time.Second), d.onLeft)
	d.run(func() { d.m.Leave(n.local(), released) })
}

func (d *daemon) Lease() ccm.LeaseState {
	l := d.m.Lease()
	s := ccm.LeaseState{Valid: l.Valid}
	if l.Stop != 0 {
		s.Stop, s.Release = epoch.Add(time.Duration(l.Stop)), epoch.Add(time.Duration(l.Release))
	}
	return s
}

func (d *daemon) Hears(name string) bool { return d.m.Hears(name) }

// Answers implements [nodecore.Membership].
func (d *daemon) Answers(name string) bool { return d.m.Answers(name) }
func (d *daemon) QuorumWithout(names []string) bool {
	return d.m.QuorumWithout(names) || d.n.s.opts.Plant.Has(plantNoVoting)
}

func (d *daemon) Shun(node string, long time.Duration) { d.m.Shun(d.n.local(), node, int64(long)) }

func (d *daemon) SetOwner(owner bool) { d.m.SetOwner(owner) }

func (d *daemon) Send(to string, payload []byte) {
	if peer, answer := d.addressed(to), nodecore.ArbiterAnswer(payload); peer != nil && peer.arbiter && peer.d != nil && answer != nil {
		d.n.s.net.message(d.n, peer, classBulk, func(x *daemon) { x.Send(d.n.name, answer) })
		return
	}
	d.mail(to, func(x *daemon) {
		if err := x.node.Message(d.n.name, payload); err != nil {
			d.n.s.fail("message", "%s cannot read a message of %s: %v", x.n.name, d.n.name, err)
		}
	})
}

func (d *daemon) SendControl(e controller.Send) {
	if d.n.s.opts.Verify {
		d.Send(e.To, nodecore.ControlPayload(e))
		return
	}
	d.mail(e.To, func(x *daemon) { x.node.Control(d.n.name, e) })
}

func (d *daemon) Execute(op lrmcore.Op) {
	switch p := d.n.s.opts.Plant; {
	case p.Has(plantNoProbe) && op.WithoutLease && op.Name == "monitor" && op.Interval == 0:
		d.result(lrmcore.Result{Op: op, RC: lrmcore.NotRunning})
		return
	case p.Has(plantNoIncoming) && op.Name == lrmcore.Incoming:
		d.result(lrmcore.Result{Op: op})
		return
	}
	submit := func() {
		d.checkCommand(&controller.Execute{Op: op})
		d.x.core.Submit(op, d.now())
		d.x.dispatch()
	}
	if submit(); d.n.s.opts.Plant.Has(PlantDupCommand) && op.Interval == 0 {
		d.n.daemonAfter(d, int64(5*time.Second), submit)
	}
}

func (d *daemon) Cancel(resource, name string, interval time.Duration) {
	d.x.core.Cancel(resource, name, interval)
	d.x.dispatch()
}

func (d *daemon) Forget(resource string) { d.x.core.Forget(resource) }
func (d *daemon) KillMigration(resource string) {
	if o := d.x.flight[d.x.core.Migrating(resource)]; o != nil {
		o.cut()
	}
}

func (d *daemon) DropHistory(resource string) { d.x.core.DropHistory(resource) }
func (d *daemon) SetLimits(actions int, _ float64) {
	d.x.core.SetLimit(cmp.Or(actions, defaultActions))
}
func (d *daemon) Recording() error         { return d.n.recording() }
func (d *daemon) Held() []lrmcore.Leftover { return d.x.core.Held() }

func (d *daemon) StopBy(plan lrmcore.StopPlan) {
	if d.acceptsStarts() {
		return
	}
	if now, rule := d.now(), plan.Rule; d.n.s.opts.Plant.Has(plantOneBound) && !d.m.Lease().Valid {
		plan.Rule = func(op *lrmcore.Op, promoted bool) lrmcore.StopRule {
			return lrmcore.StopRule{Begin: now, Force: now.Add(d.n.timing.StopBound * 4 / 5), StopTimeout: rule(op, promoted).StopTimeout}
		}
	}
	d.x.core.StopBy(plan, d.now())
	d.x.dispatch()
}

func (d *daemon) Resume(addresses lrmcore.AddressFate) {
	d.x.core.Resume(addresses)
	d.x.dispatch()
}

// acceptsStarts is part of the bugs that are planted in the check before a start. A node without
// a lease also refuses starts beforehand, and that second defence would hide them.
func (d *daemon) acceptsStarts() bool {
	p := d.n.s.opts.Plant
	return (p.Agree&agree.PlantAnyBallot != 0 || p.Has(PlantWake)) && len(d.Held()) == 0
}

func (d *daemon) Progress() lrmcore.Progress {
	if d.acceptsStarts() {
		d.Resume(lrmcore.AddressesWait)
	}
	p := d.x.core.Progress()
	if d.unread > 0 {
		p.Busy, p.Overdue = true, true
	}
	return p
}

func (d *daemon) Instruct(plan *exclusion.Plan) error {
	g := d.n.guard
	if g.plan = plan; plan.Lead.Deadline > 0 && g.stop != 0 {
		g.lookInTime(d.n)
	}
	return nil
}

func (d *daemon) Pulse()     { d.n.guard.pulse = d.n.local() }
func (d *daemon) SelfFence() { d.n.guard.selfFence = true }

func (d *daemon) SetOwnParams(changed map[string]lrmcore.OwnParams) { d.x.core.SetOwnParams(changed) }

func (d *daemon) GuardMissing() bool { return !d.n.guard.on && !d.n.arbiter }

func (d *daemon) Intervened() (time.Time, bool) {
	leaseEnd := d.n.guard.intervened
	d.n.guard.intervened = 0
	return epoch.Add(time.Duration(leaseEnd)), leaseEnd != 0
}

func (d *daemon) Log(_ slog.Level, component, text string) {
	if d.n.s.traced() {
		d.n.s.logf(d.n, "%s: %s", component, text)
	}
}

// Nobody watches the status of a simulated node, and it has no alerts.
func (d *daemon) StatusChanged()               {}
func (d *daemon) Fenced(controller.Fenced)     {}
func (d *daemon) AttributeWritten(_, _ string) {}

func (d *daemon) Released(r lrmcore.Released) {
	d.n.s.checks.excuse(base(r.Resource), 0)
	d.n.s.logf(d.n, "%s: %s", r.Resource, r.How)
}

// MayRejoin implements [nodecore.Membership].
func (d *daemon) MayRejoin(name string) bool { return d.m.MayRejoin(name) }
