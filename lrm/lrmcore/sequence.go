package lrmcore

import (
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
)

// StopRule says when and how one resource stops on a node that has lost its lease or
// is leaving.
type StopRule struct {
	// Keep leaves the resource alone. Demote leaves it running once it is demoted.
	Keep, Demote bool
	// Address marks a floating address: force only takes it off its interface, and it
	// can be put back.
	Address bool
	// Quick marks an address that another node may take over before this one is lost.
	Quick bool
	// Begin is when its stop is due, Force when force is used; a zero Force is never.
	Begin, Force time.Time
	// StopTimeout and DemoteTimeout are those of its operations. A DemoteTimeout has a
	// promoted resource demoted before it stops, if both timeouts end before Force.
	StopTimeout, DemoteTimeout time.Duration
}

// StopPlan holds the rules for all resources.
type StopPlan struct {
	Rule func(op *Op, promoted bool) StopRule
	// Requires returns the resources that one needs. If it is nil, the order of the starts tells.
	Requires func(resource string) []string
	// Addresses tells which withdrawn addresses another node may have by now: they are
	// reported as stopped without waiting for [Core.Resume].
	Addresses AddressFate
}

// AddressFate says what becomes of withdrawn addresses when the lease is back.
type AddressFate int

// Values of AddressFate.
const (
	// AddressesWait: it is not known yet whether another node has taken over.
	AddressesWait AddressFate = iota
	// AddressesReturn puts them back, by a start without a transition key.
	AddressesReturn
	// AddressesMoved reports them as stopped.
	AddressesMoved
	// QuickMoved reports the quick ones as stopped, and puts the others back.
	QuickMoved
)

func (f AddressFate) moved(it *stopItem) bool {
	return f == AddressesMoved || f == QuickMoved && it.Quick
}

// Progress is the state of a stop sequence.
type Progress struct {
	// Busy tells that some resource has no outcome yet, Overdue that force has been
	// used on one of those.
	Busy, Overdue bool
	// Outcomes are those since the last call.
	Outcomes []Released
}

// sequence stops resources, dependants first: demote, stop, force. Each
// ends with a proof of its release, or is reported as not released.
type sequence struct {
	plan StopPlan
	// urgent is false once the lease is back: only what has begun goes on.
	urgent    bool
	addresses AddressFate
	began     time.Time
	items     []*stopItem // in the order of their starts
	byName    map[string]*stopItem
	grown     bool // a resource has become active since the items were planned
	due       time.Time

	kill  []int
	force []Op
}

// stopItem is one resource in a sequence.
type stopItem struct {
	StopRule
	op    Op
	users []*stopItem

	begun     bool  // its state may have changed, so it must be stopped whatever happens
	own       *task // the sequence's operation on it that has not ended
	stopOnly  bool  // a demotion has failed or has had its time
	withdrawn bool  // an address that is off its interface
	done      bool
	notBefore time.Time

	// refused: its agent does not stop a promoted instance; demoteNext: the demotion that
	// this calls for has not begun.
	refused, demoteNext bool

	// forcing: force is under way; forced: it was used; racing: while an operation
	// that may activate the resource was still running; repeated: a stop began after it.
	forcing, forced, racing, repeated bool
	failure                           *Result // of a stop that force had not disturbed
	// forceAgain is when force is repeated on what is still present, zero for never.
	forceAgain time.Time
	// forcedAt is the end of the first force. After a freeze that is long after Force.
	forcedAt time.Time
	// stopAgain is when a stop that has failed after force is repeated.
	stopAgain time.Time
	// early: its last stop began before its dependants had ended. patient: the next one waits
	// for them. exhausted: no further stop is tried.
	early, patient, exhausted bool
	// unfinished: force has raced with an operation. It is repeated even if the lease is back,
	// because the guard may be waiting for the proof.
	unfinished bool
	// interrupted are operations of the DC that the sequence killed. They stay pending
	// for the DC until the outcome is known.
	interrupted []Result
	reason      string
}

// How long until a stop that has failed is tried again, and a start that puts an
// address back and was refused.
const (
	stopRetry    = 10 * time.Second
	restoreRetry = 20 * time.Millisecond
	// hurriedRetry takes the place of stopRetry while a deadline leaves time.
	hurriedRetry = time.Second
)

const (
	// ProofPause is the time between two attempts to get a proof, and proofWait how long after
	// force they go on. No deadline is further from its force than that.
	ProofPause = 50 * time.Millisecond
	proofWait  = 15 * time.Second
	// maxLending bounds [sequence.lendsFiles], so that half of the time after force is left for the unmount.
	maxLending = 500 * time.Millisecond
	// LeastStopTimeout is for a stop whose configured timeout is not known.
	LeastStopTimeout = 20 * time.Second
)

// StopBy begins a stop sequence, or gives the one under way a new plan. Operations that
// wait are withdrawn, and only stops are accepted until [Core.Resume].
func (c *Core) StopBy(plan StopPlan, now time.Time) {
	if c.seq == nil {
		c.seq = &sequence{began: now}
	}
	c.seq.plan, c.seq.urgent, c.seq.addresses = plan, true, plan.Addresses
	c.sched.limit = max(c.limit, ReleaseParallel)
	c.withdraw(c.sched.clear(func(string) bool { return true }))
	c.replan()
}

// withdraw reports operations that will not be executed.
func (c *Core) withdraw(tasks []*task) {
	for _, t := range tasks {
		if it := c.seq.byName[t.op.Resource]; it != nil && it.own == t {
			it.own = nil
			continue
		}
		c.report(Result{Op: t.op, CallID: t.callID, Status: Cancelled, Refused: true,
			ExitReason: "withdrawn: all resources of this node are being released"})
	}
}

// replan lists what has to stop under the present plan, and what has begun to.
func (c *Core) replan() {
	s := c.seq
	planned := c.Plan(s.plan)
	old, items := s.byName, s.items
	s.byName, s.items, s.grown = map[string]*stopItem{}, nil, false
	for _, r := range planned {
		it := old[r.Op.Resource]
		if it == nil || it.done {
			it = &stopItem{op: r.Op}
		}
		it.StopRule, it.users = c.rule(s.plan, r.Op.Resource), nil
		it.Demote = r.Demote
		s.byName[r.Op.Resource], s.items = it, append(s.items, it)
	}
	for _, r := range planned {
		it := s.byName[r.Op.Resource]
		for _, user := range r.Users {
			it.users = append(it.users, s.byName[user])
		}
	}
	for _, it := range s.items {
		it.passOnBegin()
	}
	for _, it := range items {
		if s.byName[it.op.Resource] == nil && it.committed() {
			it.Force, it.users = time.Time{}, nil
			s.byName[it.op.Resource], s.items = it, append(s.items, it)
		}
	}
}

// passOnBegin makes dependants due no later than what they depend on.
func (it *stopItem) passOnBegin() {
	for _, user := range it.users {
		if it.Begin.Before(user.Begin) {
			user.Begin = it.Begin
			user.passOnBegin()
		}
	}
}

func (it *stopItem) committed() bool { return !it.done && (it.begun || it.forcing || it.withdrawn) }

// Resume ends the hurry, because the lease is back: stops under way get their whole
// timeout, and those that have not begun are dropped.
func (c *Core) Resume(addresses AddressFate) {
	if c.seq != nil {
		c.seq.urgent, c.seq.addresses = false, addresses
	}
}

// Step advances the stop sequence; call it before each [Core.Tick]. The caller kills the
// executions with these call ids, uses force on these resources, and answers each of
// them by [Core.Forced].
func (c *Core) Step(now time.Time) (kill []int, force []Op) {
	s := c.seq
	if s == nil {
		return nil, nil
	}
	if s.grown && s.urgent {
		c.replan()
	}
	for again := true; again; {
		again, s.due = false, time.Time{}
		for _, it := range slices.Backward(s.items) {
			was := it.done
			c.advance(it, now)
			again = again || it.done && !was
		}
	}
	kill, force, s.kill, s.force = s.kill, s.force, nil, nil
	if !s.urgent && !slices.ContainsFunc(s.items, (*stopItem).committed) {
		c.seq, c.sched.limit = nil, c.limit
	}
	return kill, force
}

// reached reports whether a time has come, and otherwise asks for a step then.
func (s *sequence) reached(t, now time.Time) bool {
	if !now.Before(t) {
		return true
	}
	if s.due.IsZero() || t.Before(s.due) {
		s.due = t
	}
	return false
}

// hurried tells an item that has a deadline.
func (s *sequence) hurried(it *stopItem) bool { return s.urgent && !it.Force.IsZero() }

// share is the moment at which a part of the time until force is over.
func (it *stopItem) share(num, den time.Duration) time.Time {
	return it.Begin.Add(it.Force.Sub(it.Begin) / den * num)
}

// mayDemote reports whether there is time for the demotion that agents expect before a stop.
func (it *stopItem) mayDemote(now time.Time) bool {
	return it.DemoteTimeout > 0 && (it.Force.IsZero() || !now.Add(it.DemoteTimeout+it.StopTimeout).After(it.Force))
}

// advance does what is next for one resource.
func (c *Core) advance(it *stopItem, now time.Time) {
	s, name := c.seq, it.op.Resource
	if it.done {
		if it.notBefore.IsZero() || !s.urgent || !s.reached(it.notBefore, now) {
			return
		}
		*it = stopItem{StopRule: it.StopRule, op: it.op, users: it.users, stopOnly: true}
	}
	a := c.active.m[name]
	switch {
	case it.forcing:
	case a == nil && it.own == nil && it.forced && !it.withdrawn:
		c.conclude(it, ReleasedByForce, now)
	case a == nil && it.own == nil:
		c.conclude(it, ReleasedByStop, now)
	case a != nil && it.Demote && !a.promoted && !it.stopOnly:
		c.conclude(it, ReleasedByDemote, now)
	case !s.urgent && !it.committed():
		it.done = true
	case a != nil && !it.forced && s.hurried(it) && s.lendsFiles(it, now):
	case a != nil && !it.forced && (it.unfinished || s.hurried(it) && (it.failure != nil || s.reached(it.Force, now) || s.overran(it, now))):
		c.useForce(it)
	case !it.forceAgain.IsZero() && (s.hurried(it) || IsMount(&it.op)) && s.reached(it.forceAgain, now):
		// A new lease does not excuse a missed deadline, and the stop of a file system waits for its users.
		c.askForce(it)
	case it.exhausted:
		if it.forceAgain.IsZero() || !s.hurried(it) {
			c.giveUp(it, now)
		}
	case it.failure != nil && !it.forced:
		c.giveUp(it, now)
	case it.withdrawn && (!s.urgent && !it.begun || s.addresses.moved(it)):
		c.settleAddress(it, now)
	case it.own != nil:
		if it.own.op.Name == "demote" && !it.refused && s.hurried(it) && s.reached(it.share(2, 3), now) {
			c.interrupt(it) // the rest of the time is for a stop
		} else if !s.hurried(it) && s.overran(it, now) {
			c.interrupt(it)
		}
	case !it.begun && !s.reached(it.Begin, now), !s.reached(it.stopAgain, now), s.awaited(it, now) != nil:
	case c.current(name) != nil:
		if op := &c.current(name).op; s.hurried(it) && op.Name != "stop" && op.Name != "demote" {
			c.interrupt(it)
		}
	case a != nil && a.op.Incoming: // a stop would succeed before the resource has arrived
		if s.reached(it.notBefore, now) {
			c.issue(it, "monitor", it.StopTimeout, now)
		}
	case it.demoteNext, a != nil && a.promoted && !it.stopOnly && (it.Demote || it.mayDemote(now)):
		it.demoteNext = false
		c.issue(it, "demote", it.DemoteTimeout, now)
	default:
		it.repeated, it.early = it.forced, slices.ContainsFunc(it.users, func(user *stopItem) bool { return !user.done })
		c.issue(it, "stop", it.StopTimeout, now)
	}
}

// lendsFiles reports whether force spares a file system a little longer. The stop of a dependant that
// begins only after force may need a script on it, and without that stop the node resets.
func (s *sequence) lendsFiles(it *stopItem, now time.Time) bool {
	if !IsMount(&it.op) || it.unfinished || it.failure != nil || now.Before(it.Force) {
		return false
	}
	return it.usedByLateStop(now) && !s.reached(it.Force.Add(min(it.Force.Sub(it.Begin)/4, maxLending)), now)
}

// usedByLateStop reports whether a service depends on an item whose stop begins, or has begun, after force.
func (it *stopItem) usedByLateStop(now time.Time) bool {
	return slices.ContainsFunc(it.users, func(user *stopItem) bool {
		late := !user.Address && !IsMount(&user.op) && !user.Force.IsZero() && !now.Before(user.Force) && (user.own == nil || user.repeated)
		return !user.done && (late || user.usedByLateStop(now))
	})
}

// overran reports whether the sequence's own stop has had its configured timeout, and runs on
// only because [Core.issue] gave it longer.
func (s *sequence) overran(it *stopItem, now time.Time) bool {
	t := it.own
	return t != nil && t.op.Told != 0 && !t.began.IsZero() && s.reached(t.began.Add(t.op.Told), now)
}

// awaited returns a dependant that has to stop first. One without a deadline gets half
// of the time of a resource that has one. After force there is no time for one stop after the
// other, even with a new lease, which excuses no missed deadline. Only a file system still waits,
// because its agent would kill the stops of its users.
func (s *sequence) awaited(it *stopItem, now time.Time) *stopItem {
	for _, user := range it.users {
		switch {
		case user.done:
		case it.forced && !it.patient && !IsMount(&it.op) && user.forced && !user.forcing:
		case s.hurried(it) && !it.Address && user.Force.IsZero() && s.reached(it.share(1, 2), now):
		default:
			return user
		}
	}
	return nil
}

// current is the operation that is being executed on a resource, or nil.
func (c *Core) current(resource string) *task {
	if l := c.sched.lanes[resource]; l != nil {
		return l.current
	}
	return nil
}

// knownToRun tells a resource that was started or found here from one that only may be active.
func (c *Core) knownToRun(resource string) bool {
	a := c.active.m[resource]
	return a != nil && !a.doubtful && c.hist[resource] != nil
}

// stopPending reports whether a stop of a resource waits or is being executed.
func (c *Core) stopPending(resource string) bool {
	l := c.sched.lanes[resource]
	isStop := func(t *task) bool { return t != nil && t.op.Name == "stop" }
	return l != nil && (isStop(l.current) || slices.ContainsFunc(l.queue, isStop))
}

// issue queues an operation of the sequence's own.
func (c *Core) issue(it *stopItem, name string, timeout time.Duration, now time.Time) {
	op := it.op
	op.Shared = op.Shared && it.Force.IsZero() // it may have got a deadline since its start
	op.Name, op.Timeout, op.WithoutLease, op.Hurried = name, timeout, false, c.seq.hurried(it)
	// A stop that is killed can prove nothing, so force takes the place of its timeout.
	if rest := it.Force.Add(proofWait).Sub(now); name == "stop" && c.seq.hurried(it) && timeout > 0 && rest > timeout {
		op.Timeout, op.Told = rest, timeout
	}
	if name != "start" && name != "monitor" { // an address that is put back keeps its monitors
		it.begun = true
		c.lost(c.sched.endRecurring(op.Resource))
	}
	c.sched.calls++
	it.own = &task{op: op, callID: c.sched.calls, queued: now}
	c.sched.enqueue(it.own)
}

// interrupt kills the operation that is being executed on a resource.
func (c *Core) interrupt(it *stopItem) {
	if t := c.current(it.op.Resource); t != nil && !t.cut {
		t.cut, it.begun = true, it.begun || t.op.Name != "monitor"
		c.seq.kill = append(c.seq.kill, t.callID)
	}
}

// settleAddress deals with a withdrawn address after the lease has come back.
func (c *Core) settleAddress(it *stopItem, now time.Time) {
	switch s := c.seq; {
	case it.own != nil && it.own.op.Name == "start":
	case s.addresses.moved(it), !c.knownToRun(it.op.Resource):
		c.vanished(it, now)
	case c.stopPending(it.op.Resource): // the DC is moving it: a start would come after that stop
	case s.addresses != AddressesWait && s.reached(it.notBefore, now):
		it.forced = false
		c.issue(it, "start", it.StopTimeout, now)
	}
}

// conclude gives a resource its outcome.
func (c *Core) conclude(it *stopItem, how string, now time.Time) {
	if how == ReleasedByStop || how == ReleasedByDemote {
		it.reason = ""
	}
	for _, r := range it.interrupted {
		c.report(r)
	}
	it.done, it.interrupted, it.notBefore = true, nil, time.Time{}
	c.outcomes = append(c.outcomes, Released{Resource: it.op.Resource, How: how, Reason: it.reason, Took: now.Sub(c.seq.began)})
}

// Progress returns the state of the stop sequence.
func (c *Core) Progress() (p Progress) {
	p.Outcomes, c.outcomes = c.outcomes, nil
	if c.seq != nil {
		for _, it := range c.seq.items {
			p.Busy = p.Busy || !it.done
			p.Overdue = p.Overdue || !it.done && it.forced
		}
	}
	return p
}

// Unreleased returns the resources of the stop sequence that have no outcome yet, with what is known of the cause.
func (c *Core) Unreleased() (open []Released) {
	if c.seq == nil {
		return nil
	}
	for _, it := range c.seq.items {
		if !it.done {
			open = append(open, Released{Resource: it.op.Resource, How: NotReleased, Reason: it.reason})
		}
	}
	return open
}

// DeadlineRuns reports whether some resource has yet to be released by a deadline.
func (c *Core) DeadlineRuns() bool {
	s := c.seq
	return s != nil && slices.ContainsFunc(s.items, func(it *stopItem) bool { return !it.done && s.hurried(it) })
}

// item returns a resource that the sequence has not finished with, or nil.
func (s *sequence) item(resource string) *stopItem {
	if s == nil {
		return nil
	}
	if it := s.byName[resource]; it != nil && !it.done {
		return it
	}
	return nil
}

// ownTask returns the sequence's operation on a resource, or nil.
func (s *sequence) ownTask(resource string) *task {
	if it := s.item(resource); it != nil {
		return it.own
	}
	return nil
}

// refuses reports whether an operation has to wait for the end of the sequence.
func (s *sequence) refuses(op *Op) bool {
	switch {
	case s == nil || op.Name == "stop" || op.WithoutLease && (IsProbe(op) || s.item(op.Resource) == nil):
		return false
	case s.urgent || s.item(op.Resource) != nil:
		return true
	case !Activates(op.Name) || s.plan.Requires == nil:
		return false
	}
	needs := s.plan.Requires(cib.BaseID(op.Resource))
	return slices.ContainsFunc(s.items, func(it *stopItem) bool { return !it.done && slices.Contains(needs, cib.BaseID(it.op.Resource)) })
}

// pauses reports whether a recurring monitor is left out, because it would find what the
// sequence itself has done to the resource or to an address that it uses.
func (s *sequence) pauses(t *task) bool {
	if s == nil || t.rec == nil || s.byName[t.op.Resource] == nil {
		return false
	}
	return s.item(t.op.Resource) != nil || slices.ContainsFunc(s.items, func(it *stopItem) bool { return it.withdrawn && !it.done })
}
