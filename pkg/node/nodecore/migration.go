package nodecore

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
)

// A target that reboots forgets that a migration was announced, and a transfer that connects late or
// retries can still bring the guest to it. If it does not rejoin, no DC can tell it again. So the source
// ends the migration by the time the target counts as released, and the target looks for guests until then.

// killVoidMigrations ends the migrations from this node whose target is gone.
func (n *Node) killVoidMigrations() {
	for _, resource := range slices.Sorted(maps.Keys(n.migrationTargets)) {
		if n.Controller.TargetIsGone(n.migrationTargets[resource], resource) {
			n.host.KillMigration(resource)
		}
	}
}

// guestProbePause is the time between the result of a [guestProbe] and its next run.
const guestProbePause = time.Second

// guestProbe is a probe of the search that is repeated, because a migration may still bring its resource.
type guestProbe struct {
	op lrmcore.Op
	// due is zero while the probe is under way.
	due time.Time
}

// watchGuest has a probe of the search repeated if its resource can migrate.
func (n *Node) watchGuest(op lrmcore.Op) {
	if rule := n.rules.Resources[cib.BaseID(op.Resource)]; rule.Migrates && rule.Exclusive(false) {
		n.search.guests[op.Resource] = &guestProbe{op: op}
	}
}

// probeGuests repeats the probes that are due. They end when a DC probes, or when this node, had it
// crashed just before its daemon started, would count as released.
func (n *Node) probeGuests(now time.Time) {
	guests, timing := n.search.guests, n.cfg.Means.Timing
	for _, resource := range slices.Sorted(maps.Keys(guests)) {
		p := guests[resource]
		released := n.started.Add(timing.Takeover + timing.Deadtime + n.rules.Resources[cib.BaseID(resource)].Release)
		switch {
		case p.due.IsZero() || now.Before(p.due):
		case n.view.Quorum || n.Leaving() || now.After(released):
			delete(guests, resource)
		default:
			p.due = time.Time{}
			n.execute(p.op)
		}
	}
}

// probedGuest takes a result, and reports whether it is that of a [guestProbe] that has found nothing.
func (n *Node) probedGuest(r *lrmcore.Result) bool {
	p := n.search.guests[r.Op.Resource]
	switch {
	case p == nil || p.op.TransitionKey != r.Op.TransitionKey:
		return false
	case r.Refused || r.Status == lrmcore.Cancelled || r.RC == lrmcore.NotRunning:
		p.due = n.host.Now().Add(guestProbePause)
		return true
	}
	delete(n.search.guests, r.Op.Resource)
	n.host.Later(n.CheckLease)
	return false
}
