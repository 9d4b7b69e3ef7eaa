package nodecore

import (
	"log/slog"
	"maps"
	"time"

	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/pkg/internal/exclusion"
)

// search is the probing of a node that has had no quorum since it started. Its init system may
// have started a service that the others are running, and no DC will ask.
type search struct {
	begun bool
	// waiting are the transition keys of the probes without a result.
	waiting map[string]bool
	// ended is when the last one came.
	ended time.Time
	// found are the primitives that may be active, for as long as there has been no lease.
	found []string
}

// probeAlone begins the search when a quorum has had a deadtime to appear.
func (n *Node) probeAlone(now time.Time) {
	s := &n.search
	if s.begun || n.Leaving() || now.Before(n.started.Add(n.cfg.Means.Timing.Deadtime)) || n.hasHadLease() {
		return
	}
	s.begun, s.waiting, s.ended = true, map[string]bool{}, now
	if n.view.Quorum { // the DC probes
		return
	}
	ops, err := n.Controller.Probes(now)
	if err != nil {
		n.logf(slog.LevelError, "crmd", "this node has no quorum and cannot find out which resources are active here: %v", err)
	}
	for _, op := range ops {
		s.waiting[op.TransitionKey] = true
		n.execute(op)
	}
}

func (n *Node) hasHadLease() bool {
	return !n.host.Lease().Stop.IsZero() || !n.cfg.Inherited.LeaseEnd.IsZero()
}

// searched takes a result of the search, and reports whether it is to be kept from the history.
// A later DC probes again for what was not found: it may have been started since.
func (n *Node) searched(r *lrm.Result) (hidden bool) {
	s := &n.search
	if !s.waiting[r.Op.TransitionKey] {
		return false
	}
	delete(s.waiting, r.Op.TransitionKey)
	if s.ended = n.host.Now(); len(s.waiting) == 0 && !n.hasHadLease() {
		s.found = n.exclusive()
		n.instruct(n.pub.inForce)
		n.host.Later(n.CheckLease)
	}
	return r.Refused || r.Status == lrm.Cancelled || r.RC == lrm.NotRunning
}

// withFound adds the policy for what the search has found. The node has published nothing about
// those resources, so it has promised nothing either.
func (n *Node) withFound(t exclusion.Terms) exclusion.Terms {
	if len(n.search.found) == 0 {
		return t
	}
	want := n.rules.Want(n.situation(), func() []string { return n.search.found })
	holds := map[string]time.Duration{}
	maps.Copy(holds, want.Holds)
	maps.Copy(holds, t.Holds)
	want.Holds = holds
	return want
}
