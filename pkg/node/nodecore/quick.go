package nodecore

import (
	"log/slog"
	"slices"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// The lease of quick addresses ends before that of services, by the lead of the plan. The stop sequence
// withdraws them and keeps everything else.

// heldQuick returns the quick addresses that may be active here.
func (n *Node) heldQuick() []lrmcore.Leftover {
	if len(n.plan.Terms.Quick) == 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(n.host.Held()), func(l lrmcore.Leftover) bool { return !n.plan.Times(&l.Op, l.Promoted).Quick })
}

// quickDue returns when the quick addresses are withdrawn unless the lease is renewed, zero for never.
func (n *Node) quickDue() time.Time {
	end := n.host.Lease().Stop
	if end.IsZero() {
		end = n.cfg.Inherited.LeaseEnd
	}
	if end.IsZero() || n.plan == nil || len(n.plan.Terms.Quick) == 0 {
		return time.Time{}
	}
	return end.Add(-n.plan.Lead.Force)
}

// QuickTick returns when [Node.Tick] is wanted for the quick addresses, zero for never. Each renewal of the
// lease puts it off. Once it has come it stands until the tick, even if another event is handled first.
func (n *Node) QuickTick() time.Time {
	now := n.host.Now()
	if due := n.quickDue(); due.After(now) && (n.quickTick.IsZero() || n.quickTick.After(now)) {
		n.quickTick = due
	}
	return n.quickTick
}

// quickOver reports whether that time has come, and concerns this node.
func (n *Node) quickOver(now time.Time) bool {
	due := n.quickDue()
	return !due.IsZero() && !now.Before(due) && (n.release.running && !n.release.quickSince.IsZero() || len(n.heldQuick()) > 0)
}

// followEarly is [Node.follow] for the quick addresses alone.
func (n *Node) followEarly() {
	r, end, moved := &n.release, n.quickDue().Add(n.plan.Lead.Force), n.moved()
	if r.plan == n.plan && r.moved == moved && r.leaseEnd.Sub(end).Abs() < time.Millisecond {
		return
	}
	if !r.running {
		n.logf(slog.LevelWarn, "crmd", "no quorum has confirmed this node within address_deadtime: withdrawing %v", exclusion.Names(n.heldQuick()))
	}
	plan := n.plan.StopPlan(exclusion.Occasion{LeaseEnd: end, Early: true})
	plan.Addresses = moved
	n.stopBy(end, plan)
	r.plan, r.leaseEnd, r.moved = n.plan, end, moved
}

// servesQuick reports whether this node has a quick address that it keeps without quorum.
func (n *Node) servesQuick() bool {
	active := n.active()
	return slices.ContainsFunc(n.serving.fronts, func(f *front) bool { return f.among(active) && n.plan.Terms.IsQuick(f.Primitives[0]) })
}

// rejoinedAt is when this node last learnt of a view before which another one may have taken its addresses over.
func (n *Node) rejoinedAt() time.Time {
	if len(n.plan.Terms.Quick) > 0 && n.missedAt.After(n.joinedAt) {
		return n.missedAt
	}
	return n.joinedAt
}

// noteReturns takes a view with quorum.
func (n *Node) noteReturns(v ccm.View, now time.Time) {
	if v.MissedBefore != n.missedBefore {
		n.missedBefore, n.missedAt = v.MissedBefore, now
	}
	if slices.ContainsFunc(v.Present(), func(m ccm.Member) bool { return slices.Contains(n.absent, m.Name) }) {
		n.returnedIn = v.Instance.Number
	}
	n.absent = v.Absent
}
