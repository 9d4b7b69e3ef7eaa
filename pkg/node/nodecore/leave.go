package nodecore

import (
	"log/slog"
	"slices"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/node/controller"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// departure is the end of this incarnation.
type departure struct {
	asked bool
	// began is when this node began to stop what the DC has left, stopped when that ended,
	// and released tells that nothing managed remained.
	began, stopped time.Time
	released       bool
	// unmanaged are the exclusive primitives that those stops have left running.
	unmanaged []string
	// hasty: it waits for no other node.
	hasty, suicide bool
	awaited        string
	over           bool
	handingOver    time.Time // since when
	// paired: it was a member of a pair at that time.
	paired bool
	// deserted: the last quorum of this node rested on leaving nodes.
	deserted bool
	repeated []lrmcore.Op // see [Node.leavesToOwnStop]
}

// votingBound is how long a node whose own stops are done keeps voting for others.
const votingBound = 20 * time.Minute

// Shutdown asks that this node leave in order.
func (n *Node) Shutdown() {
	n.departure.asked, n.pub.dirty = true, true
	n.Controller.Shutdown(n.host.Now())
}

// Hurry stops what runs here and leaves, without waiting for the DC or for other nodes.
func (n *Node) Hurry() {
	n.departure.hasty = true
	n.hurry()
}

// hurry begins the last stops of a hasty node, but not while a guest may arrive. No stop here
// could release that, so the node would be reset or fenced.
func (n *Node) hurry() {
	if n.departure.hasty && !n.Leaving() && !(n.view.Quorum && n.host.Lease().Valid && n.AwaitsGuest()) {
		n.stopForGood()
	}
}

// leavesToOwnStop holds back a stop from the DC that the last stops of this node include. It would be
// queued behind them, and undo what the next owner has set up if this node is cut off meanwhile.
func (n *Node) leavesToOwnStop(e controller.Execute) bool {
	d := &n.departure
	if e.Op.Name != "stop" || !n.Leaving() || !d.stopped.IsZero() || n.unmanaged()(cib.BaseID(e.Op.Resource)) ||
		!slices.ContainsFunc(n.host.Held(), func(l lrmcore.Leftover) bool { return l.Op.Resource == e.Op.Resource }) {
		return false
	}
	d.repeated = append(d.repeated, e.Op)
	return true
}

// dropRepeated answers the stops that were held back, after a stop of this node's own has ended.
func (n *Node) dropRepeated() {
	for _, op := range n.departure.repeated {
		n.Controller.Refused(n.host.Now(), &op, "this node is leaving, and stops it by itself")
	}
	n.departure.repeated = nil
}

// Leaving reports whether this node has begun its last stops.
func (n *Node) Leaving() bool { return !n.departure.began.IsZero() }

// ShuttingDown reports whether this node was asked to leave, or has begun to.
func (n *Node) ShuttingDown() bool { return n.departure.asked || n.Leaving() }

// leavesWith reports whether this node is shutting down, and so was one of these nodes in the last view.
func (n *Node) leavesWith(nodes []string) bool {
	return n.ShuttingDown() && slices.ContainsFunc(nodes, func(node string) bool { return n.Controller.Evidence().Leaving[node] })
}

func (n *Node) stopForGood() {
	if !n.Leaving() {
		n.departure.began = n.host.Now()
		n.refuse("this node is leaving", func(controller.Execute) bool { return true })
		n.CheckLease()
	}
}

// noteLeavers remembers whether the last quorum rested on nodes that are leaving.
func (n *Node) noteLeavers(v ccm.View) {
	if v.Quorum {
		n.departure.deserted = n.state.quorumLeaves(v, n.host.QuorumWithout)
	}
}

// suicide ends a node without a lease if no-quorum-policy asks for it. A quorum that has gone with a
// leaving node is no reason: two nodes that each return during the stops of the other would reset in turn for ever.
func (n *Node) suicide(now, leaseEnd time.Time) {
	d := &n.departure
	if n.rules.Policy != PolicySuicide || n.Leaving() || d.deserted || n.situation().Maintenance || n.plan.Terms.Mode == exclusion.ByDevice && now.Before(leaseEnd.Add(n.plan.Patience)) {
		return
	}
	d.began, d.hasty, d.suicide = now, true, true
	n.logf(slog.LevelError, "crmd", "no-quorum-policy=suicide: no quorum confirmed this node in time: it stops its resources and ends; start it again when the others can be reached")
	if n.rules.Fencing {
		n.host.SelfFence()
	}
}

// stopsDone notes that the stop sequence has nothing more to do. A stop by the DC must end too, or it
// could undo what the next owner has set up.
func (n *Node) stopsDone(now time.Time) {
	n.dropRepeated()
	if d := &n.departure; n.Leaving() && d.stopped.IsZero() && !n.Controller.RunsStop() {
		stays := n.unmanaged()
		d.stopped, n.pub.dirty = now, true
		d.released = !slices.ContainsFunc(n.host.Held(), func(l lrmcore.Leftover) bool { return !stays(cib.BaseID(l.Op.Resource)) })
		d.unmanaged = slices.DeleteFunc(n.exclusive(), func(id string) bool { return !stays(id) })
	}
}

// keepUnmanaged has terms keep what the last stops have left running, even if its maintenance
// has ended since. No stop follows, and a node that has left in order is not fenced.
func (n *Node) keepUnmanaged(t *exclusion.Terms) {
	for _, id := range n.exclusive() {
		if slices.Contains(n.departure.unmanaged, id) {
			if t.Holds == nil {
				t.Holds = map[string]time.Duration{}
			}
			t.Holds[id] = exclusion.Kept
		}
	}
}

// termsOf returns the terms of a member, unless an earlier incarnation published them.
func (s *State) termsOf(m ccm.Member) exclusion.Terms {
	if t := s.Terms()[m.Name]; t.Incarnation == m.Incarnation {
		return t
	}
	return exclusion.Terms{}
}

// quorumLeaves reports whether the members and arbiters that are leaving take the quorum with them.
func (s *State) quorumLeaves(v ccm.View, quorumWithout func([]string) bool) bool {
	var leaving []string
	for _, m := range slices.Concat(v.Members, v.PresentArbiters) {
		if s.termsOf(m).Leaving {
			leaving = append(leaving, m.Name)
		}
	}
	return len(leaving) > 0 && !quorumWithout(leaving)
}

// depart ends this node once its stops are done and nobody needs its vote.
func (n *Node) depart() {
	d := &n.departure
	if d.stopped.IsZero() || d.over || n.Controller.RunsStop() || d.released && (n.needed(n.host.Now().Sub(d.stopped)) || n.handsOver()) {
		return
	}
	d.over = true
	n.host.Exit(d.suicide)
}

// handOverBound is how long a leaving DC waits for members that are dead.
const handOverBound = 2 * time.Second

// handsOver reports whether this node still waits for the others to confirm its last status.
func (n *Node) handsOver() bool {
	d, now := &n.departure, n.host.Now()
	if d.handingOver.IsZero() {
		d.handingOver, d.paired = now, n.selfSufficient && !d.suicide
	}
	bound := handOverBound
	if d.paired { // the other half of a pair would fence it after a short outage
		bound = max(bound, n.cfg.Means.Timing.Deadtime)
	}
	alone := d.paired && n.view.Apart && !n.leftTogether // a peer that has just restarted is about to join
	return now.Sub(d.handingOver) < bound && (alone || !n.Controller.HandOver(now))
}

// needed reports whether a node that has been done for so long stays a member.
func (n *Node) needed(waited time.Duration) bool {
	d := &n.departure
	needed, awaited := lastVote{self: n.self, state: n.state, view: n.view, quorumWithout: n.host.QuorumWithout, waited: waited,
		deadtime: n.cfg.Means.Timing.Deadtime, announced: n.pub.committed.Left, hasty: d.hasty}.needed()
	if awaited != "" && d.awaited != awaited {
		d.awaited = awaited
		n.logf(slog.LevelInfo, "crmd", "this node keeps voting until %s, which is leaving too, has stopped its resources", awaited)
	}
	return needed
}

// lastVote is the situation of a leaving voter that has nothing more to stop.
type lastVote struct {
	self             string
	state            *State
	view             ccm.View
	quorumWithout    func([]string) bool
	waited, deadtime time.Duration
	// announced: the others know that it is done. hasty: it waits for no more than that.
	announced, hasty bool
}

// needed reports whether it stays in the view: until the others know that it is done and, if the
// quorum goes with it, until those that leave too have stopped everything and those that stay have
// published the time for their stops. awaited is the leaving member that it waits for, if any.
func (l lastVote) needed() (needed bool, awaited string) {
	short := l.waited < 2*l.deadtime+5*time.Second
	switch {
	case l.waited >= votingBound, !l.view.Quorum && l.view.Event != agree.EventNotPrimary:
		return false, ""
	case !l.announced:
		return short, ""
	case l.hasty:
		return false, ""
	case !l.view.Quorum:
		return true, ""
	case !l.state.quorumLeaves(l.view, l.quorumWithout):
		return false, ""
	}
	for _, m := range l.view.Members {
		switch t := l.state.termsOf(m); {
		case m.Name == l.self || t.Left:
		case t.Leaving:
			return true, m.Name
		case !t.Ready && short:
			return true, ""
		}
	}
	return false, ""
}
