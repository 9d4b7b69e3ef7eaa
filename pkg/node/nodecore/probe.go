package nodecore

import (
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// search is the probing of a node that is without a lease before a DC has probed it. Its init
// system may have started a service that the others are running.
type search struct {
	// begun: it is past the time for the first round. complete: nothing is left to ask.
	begun, complete bool
	// waiting are the transition keys of the probes without a result, and answered the resources with one.
	waiting, answered map[string]bool
	// ended is when the last result came.
	ended time.Time
	// covered are the primitives that the search may find or has found, until there is a lease.
	covered []string
	// guests are the probes that go on after the first round, by resource.
	guests map[string]*guestProbe
}

// probeAlone begins a round of the search when a quorum has had a deadtime to appear, and the
// node is not busy with stops.
func (n *Node) probeAlone(now time.Time) {
	s := &n.search
	if s.complete || len(s.waiting) > 0 || n.Leaving() || n.release.busy || now.Before(n.started.Add(n.cfg.Means.Timing.Deadtime)) {
		return
	}
	if !s.begun {
		s.begun, s.waiting, s.answered, s.ended = true, map[string]bool{}, map[string]bool{}, now
		s.guests = map[string]*guestProbe{}
	}
	if end, _ := n.leaseEnd(now); end.IsZero() || n.view.Quorum { // the DC probes
		return
	}
	var ops []lrmcore.Op
	if n.Controller.Attributes()["probe_complete"] == "" {
		var err error
		if ops, err = n.Controller.Probes(now); err != nil {
			n.logf(slog.LevelError, "crmd", "this node has no quorum and cannot find out which resources are active here: %v", err)
		}
	}
	for _, l := range n.host.Held() {
		s.answered[l.Op.Resource] = true
	}
	ops = slices.DeleteFunc(ops, func(op lrmcore.Op) bool { return s.answered[op.Resource] })
	s.complete = len(ops) == 0
	for _, op := range ops {
		if id := cib.BaseID(op.Resource); n.rules.Resources[id].Exclusive(true) && !slices.Contains(s.covered, id) {
			s.covered = append(s.covered, id)
		}
	}
	if s.complete || !n.instruct(n.pub.inForce) && n.hasHadLease() {
		return
	}
	for _, op := range ops {
		op.WithoutLease, s.waiting[op.TransitionKey] = true, true
		n.watchGuest(op)
		n.execute(op)
	}
}

func (n *Node) hasHadLease() bool {
	return !n.host.Lease().Stop.IsZero() || !n.cfg.Inherited.LeaseEnd.IsZero()
}

// endSearch puts the published terms alone in force again, because there is a lease.
func (n *Node) endSearch() {
	s := &n.search
	s.complete = false
	if clear(s.answered); len(s.covered) > 0 {
		s.covered = nil
		n.instruct(n.pub.inForce)
	}
}

// searched takes a result of the search, and reports whether it is to be kept from the history.
// A later DC probes again for what was not found: it may have been started since.
func (n *Node) searched(r *lrmcore.Result) (hidden bool) {
	s := &n.search
	if noGuest := n.probedGuest(r); !s.waiting[r.Op.TransitionKey] {
		return noGuest
	}
	delete(s.waiting, r.Op.TransitionKey)
	withdrawn := r.Refused || r.Status == lrmcore.Cancelled
	s.answered[r.Op.Resource] = !withdrawn
	if s.ended = n.host.Now(); len(s.waiting) == 0 {
		n.instruct(n.pub.inForce) // what an unmanaged resource needs is known now
		n.host.Later(n.CheckLease)
	}
	return withdrawn || r.RC == lrmcore.NotRunning
}

// withSearch adds the policy for what the search finds. The node has published nothing about
// those resources, so it has promised nothing either. After a lease their deadlines would have
// passed already, and the guard would reset the node at once; so they get none.
func (n *Node) withSearch(t exclusion.Terms) exclusion.Terms {
	if len(n.search.covered) == 0 {
		return t
	}
	want := n.rules.Want(n.situation(), func() []string { return n.search.covered })
	holds := map[string]time.Duration{}
	maps.Copy(holds, want.Holds)
	if n.hasHadLease() {
		want.Mode = t.Mode
		for _, id := range n.search.covered {
			holds[id] = max(holds[id], exclusion.Unbounded)
		}
	}
	maps.Copy(holds, t.Holds)
	byStop := map[string]bool{}
	maps.Copy(byStop, want.ByStop)
	maps.Copy(byStop, t.ByStop)
	want.Holds, want.ByStop, want.Quick, want.QuickTakeover = holds, byStop, t.Quick, t.QuickTakeover
	return want
}
