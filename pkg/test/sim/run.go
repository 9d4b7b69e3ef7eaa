package sim

import (
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/node/exclusion"
	"github.com/quorate/quorate/pkg/node/nodecore"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// Run plays a scenario. An error tells that it cannot be played; what went wrong
// in it is the Violation of the Result.
func Run(sc *Scenario, o Options) (*Result, error) {
	if sc.Seed != 0 {
		o.Seed = sc.Seed
	}
	s, err := newSim(sc, o)
	if err != nil {
		return nil, err
	}
	s.play()
	return &s.stats, nil
}

// rulePanic is the rule of a violation that no invariant has found.
const rulePanic = "panic"

// play runs it to its end. A panic of the code that is simulated is a violation.
func (s *sim) play() {
	defer func() {
		if p := recover(); p != nil {
			s.fail(rulePanic, "%v\n%s", p, debug.Stack())
			s.end()
		}
	}()
	sc := s.sc
	for _, n := range s.nodes {
		// The first boot: one after another, within a keepalive.
		if !n.out {
			s.at(n.r.below(int64(sc.Keepalive)), n.boot)
		}
	}
	for i := range sc.Steps {
		e := &sc.Steps[i]
		s.at(int64(e.At), func() {
			switch {
			case s.quiet:
			case e.Upon != "":
				s.arm(e)
			default:
				s.apply(e)
			}
		})
	}
	s.checks.watchAgreement("", 0)
	if len(s.fronts) > 0 {
		s.checks.watchFronts()
	}
	s.run(int64(sc.Length))
	if sc.Settle && !sc.RandomViews && !sc.DirectedViews && s.stats.Violation == nil {
		s.settle()
	}
	s.end()
}

// settle repairs everything; then the cluster has to become whole within its
// bound, all members have to be equal, and nothing may move any more (I8).
func (s *sim) settle() {
	s.tell(nil, "* the faults are over")
	s.repair()
	begun, bound := s.now, int64(s.sc.bound())
	why, excused := "", false
	for step := int64(s.timing.Beat); ; {
		s.run(s.now + step)
		if s.stats.Violation != nil {
			return
		}
		if why = s.checks.whole(); why == "" {
			break
		}
		if s.now-begun > bound {
			if admin := s.needsAdmin(); admin != "" && !excused {
				s.stats.NeedsAdmin++
				s.tell(nil, "* this needs the administrator, for no view can be agreed on: %s", admin)
				if left := s.idle(); left != "" {
					s.fail("I8", "nothing can be agreed on, and %s", left)
					return
				}
				excused, begun = true, s.now
				s.checks.excuse("", s.sc.bound())
				s.putBack()
				continue
			}
			s.fail("I8", "not whole %s after the last fault: %s", seconds(time.Duration(s.now-begun)), why)
			return
		}
	}
	s.stats.Settled = append(s.stats.Settled, time.Duration(s.now-begun))
	s.tell(nil, "* the cluster is whole")
	// What was lost just before is noticed a deadtime later, a result that got
	// lost after a minute and the operation's timeout; failures expire.
	calm := max(s.now, begun+int64(6*s.sc.Deadtime+2*time.Minute+s.sc.stopTimes()))
	s.run(calm)
	if why := s.checks.whole(); why != "" && s.stats.Violation == nil {
		s.fail("I8", "not whole any more although nothing fails: %s", why)
		return
	}
	views, starts := s.stats.Views, s.stats.Starts
	s.run(s.now + int64(settleTail))
	switch {
	case s.stats.Violation != nil:
	case s.stats.Views != views:
		s.fail("I8", "%d more views although nothing fails", s.stats.Views-views)
	case s.stats.Starts != starts:
		s.fail("I8", "%d more starts although nothing fails", s.stats.Starts-starts)
	default:
		if why := s.checks.equal(); why != "" {
			s.fail("equal", "after quiet %s", why)
		}
		s.keptPromises()
	}
}

// keptPromises checks that every change whose client was told "done" is there.
func (s *sim) keptPromises() {
	if s.checks.unsafe {
		return
	}
	for _, n := range s.nodes {
		if n.d == nil || n.out {
			continue
		}
		for id := range s.checks.acked {
			if !slices.ContainsFunc(n.d.app.log, func(l logged) bool { return l.id == id }) {
				s.fail("I4", "a change that was acknowledged to its client is not in the configuration of %s", n.name)
			}
		}
		return
	}
}

// repair ends every fault, starts what is down and undoes what the operator did.
func (s *sim) repair() {
	s.quiet = true
	s.checks.excuse("", s.sc.bound())
	s.net.mendAll()
	clear(s.devices)
	for _, n := range s.nodes {
		clear(n.faults)
		n.port = port{}
		n.fill(false)
		n.disk.slow, n.disk.torn, n.disk.stalls, n.unwritable = 0, 0, 0, 0
		for _, i := range n.instances() {
			// The cluster may choose to keep this copy, and no monitor would miss it.
			unmonitored := i.rsc.traits.has(statusless) && slices.Contains(exclusion.Names(n.held()), i.name)
			if unmonitored && !i.elsewhere() {
				i.rogue = false
			}
			if i.damaged = false; i.rogue && !unmonitored || n.out && i.leftToOperator() {
				i.set(false)
			}
			if o := i.op; o != nil && !o.over && o.exec.Op().Timeout == 0 {
				o.done(false) // it would hang for ever
			}
		}
		n.absent, n.stopped = false, false
		switch {
		case n.out:
		case !n.up:
			n.boot()
		case n.d == nil:
			n.machineAfter(int64(time.Second), func() {
				if n.d == nil {
					n.startDaemon()
				}
			})
		case n.d.ending || n.d.asked:
			n.startWhenGone(n.d, int64(time.Second))
		}
	}
	s.tidy(0)
}

// tidy is what an operator does when all is repaired: nodes leave standby and
// maintenance and, only if agents have failed, failures are forgotten. It waits until somebody
// answers, and begins again if a change is refused: a view may outlive its DC for a deadtime.
func (s *sim) tidy(tries int) {
	if tries > 100 {
		return
	}
	s.at(int64(s.timing.Deadtime), func() {
		s.reconcile()
		n := s.anyDaemon()
		if n == nil || s.checks.members(n) < s.present() {
			s.confirmReplaced()
			s.tidy(tries + 1)
			return
		}
		ops, answers := s.undo(n), 0
		again := sync.OnceFunc(func() { s.tidy(tries + 1) })
		for _, op := range ops {
			s.change(n, op, func(code int) {
				if answers++; code == exitcode.Timeout {
					again()
				}
			})
		}
		s.at(int64(2*s.timing.Deadtime+nodecore.EditTimeout), func() {
			if answers < len(ops) { // the daemon has ended meanwhile
				again()
			}
		})
		// A node that the DC still lists may be waiting for a new view, and no cleanup reaches it.
		missesCleanup := func(x *node) bool {
			return x.stopsInVain() || x.d != nil && !x.arbiter && n.d.view.Has(x.name) && !x.d.view.Quorum
		}
		if s.checks.broken && slices.ContainsFunc(s.nodes, missesCleanup) {
			again()
		}
		for _, name := range s.order {
			if s.checks.broken {
				s.cleanup(name)
			}
		}
		s.logf(n, "the operator tidies up")
	})
}

// stopsInVain reports whether a stop hangs, or repeats one that was killed. A
// cleanup confirms nothing meanwhile, so the status will ask for another.
func (n *node) stopsInVain() bool {
	return n.d != nil && slices.ContainsFunc(n.instances(), func(i *instance) bool {
		return i.op != nil && (len(i.killedAs) > 0 || i.op.hangs) && !i.op.over && i.op.exec.Op().Name == "stop"
	})
}

// undo returns the changes, to be made through a node, that take back those of the scenario.
func (s *sim) undo(n *node) (ops []cib.Op) {
	for _, name := range s.order {
		if slices.ContainsFunc(s.sc.Steps, func(e Step) bool { return e.Verb == "unmanage" && e.Resource == name }) && n.primitive(name) != nil {
			ops = append(ops, managed(n.primitive(name), true))
		}
	}
	for _, x := range s.nodes {
		if x != s.twin {
			ops = append(ops, standbyOff(x))
		}
		if slices.ContainsFunc(s.sc.Steps, func(e Step) bool { return e.Verb == "maintenance" && e.Node == x.name }) {
			ops = append(ops, maintenance(x, false))
		}
	}
	set := s.sc.optionsSet()
	for _, name := range slices.Sorted(maps.Keys(set)) {
		if set[name] == "" {
			ops = append(ops, unset(name))
		} else {
			ops = append(ops, option(name, set[name]))
		}
	}
	return ops
}

// end closes what is counted.
func (s *sim) end() {
	for _, name := range s.order {
		r := s.rsc[name]
		if x, ok := s.checks.doubled[name]; ok {
			s.checks.count(x)
		}
		if r.everRan && r.downAt >= 0 && s.stats.Violation == nil && s.sc.Settle {
			s.stats.Outages = append(s.stats.Outages, time.Duration(s.now-r.downAt))
		}
		if !r.everRan && s.nowhere(name) {
			s.stats.Nowhere = append(s.stats.Nowhere, name)
		}
	}
	s.stats.Time = time.Duration(s.now)
	s.stats.Runs = 1
	if o := s.opts.Progress; o != nil {
		o(time.Duration(s.now), time.Duration(s.now))
	}
	if s.stats.Violation != nil {
		s.tell(nil, "%s", fmt.Sprint("ended: ", s.stats.Violation.Error()))
	}
}
