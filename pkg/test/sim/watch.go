package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/node/controller"
)

// The invariants of this file allow a wrong state for a while, and so look again and again.

// watchAgreement checks that the members of a view show the same state of every node. A
// difference counts when it has outlived two deadtimes in which the members could talk.
func (c *checker) watchAgreement(before string, times int) {
	c.s.at(int64(c.s.timing.Deadtime), func() {
		now := c.disagreement()
		if now == "" || now != before {
			times = 0
		}
		if times == 2 {
			c.s.fail("agree", "%s", now)
		}
		c.watchAgreement(now, times+1)
	})
}

// disagreement names a node of which a member shows another state than its DC, or is "".
func (c *checker) disagreement() string {
	s := c.s
	for _, dc := range s.nodes {
		if !dc.responds() || dc.arbiter || !dc.d.view.Quorum || dc.d.view.DC != dc.name || !c.connected(dc) {
			continue
		}
		// The daemon replaces such a view at once, by the very rule that random views turn off.
		if s.sc.RandomViews && slices.Contains(c.incomplete, dc.d.view.Instance) {
			continue
		}
		want := dc.d.nodeStates()
		for _, m := range dc.d.view.Members {
			n := s.byName[m.Name]
			if n == dc || n.arbiter {
				continue
			}
			got := n.d.nodeStates()
			for _, x := range s.nodes {
				if got[x.name] != want[x.name] {
					return fmt.Sprintf("in view %v, %s shows %s as %+v, and its DC %s as %+v", dc.d.view.Instance, n.name, x.name, got[x.name], dc.name, want[x.name])
				}
			}
		}
	}
	return ""
}

// connected reports whether all members of a DC's view are in it, and nothing hinders their messages.
func (c *checker) connected(dc *node) bool {
	w := &c.s.net
	return w.loss == 0 && w.delay == 0 && !slices.ContainsFunc(dc.d.view.Members, func(m ccm.Member) bool {
		n := c.s.byName[m.Name]
		to, from := w.path(dc, n), w.path(n, dc)
		return !n.responds() || !n.d.view.Quorum || n.d.view.Instance != dc.d.view.Instance ||
			n != dc && (to.cuts+from.cuts > 0 || to.loss+from.loss > 0 || len(to.held)+len(from.held) > 0)
	})
}

// nodeState is what a node_state element says of a node's membership.
type nodeState struct{ inCCM, crmd, join, expected string }

func (d *daemon) nodeStates() map[string]nodeState {
	states := map[string]nodeState{}
	for _, e := range d.ctl.Document().First("status").All("node_state") {
		states[e.Get("uname")] = nodeState{e.Get("in_ccm"), e.Get("crmd"), e.Get("join"), e.Get("expected")}
	}
	return states
}

// watchStray checks that a service which was started at boot is stopped, or becomes the
// cluster's only copy, once its node has been left in peace for long enough.
func (c *checker) watchStray(i *instance) {
	type situation struct {
		d      *daemon
		leased bool
		view   ccm.Instance
	}
	s, n, life := c.s, i.n, i.life
	var before situation
	var since, looked int64
	var look func()
	look = func() {
		if i.life != life || !i.stray {
			return
		}
		now := situation{d: n.d}
		if n.d != nil && n.d.m.Lease().Valid {
			now.leased, now.view = true, n.d.view.Instance
		}
		frozen := s.now-looked > 2*int64(n.timing.Deadtime) // the machine's timer has stood still too
		if looked = s.now; now != before || frozen || !n.responds() || n.faulty[i.rsc.name] > s.now || c.mayStay(i) || now.leased && (c.faultUntil-int64(aftermath) > s.now || s.sc.RandomViews) {
			before, since = now, s.now
		}
		owners, _ := c.owners(i.rsc)
		switch bound := c.strayBound(n); {
		case s.now-since <= int64(bound):
		case !now.leased:
			s.fail("stray", "%s was started at boot and is still active on %s, which has had no lease for %s", i.name, n.name, seconds(bound))
		case len(owners) > 1 && !c.broken:
			s.fail("stray", "%s was started at boot on %s and is still active on %s after %s", i.name, n.name, nodeNames(owners), seconds(bound))
		case len(owners) == 1 && slices.ContainsFunc(n.held(), func(l lrmcore.Leftover) bool { return base(l.Op.Resource) == i.rsc.name }):
			i.stray = false
		}
		n.machineAfter(int64(n.timing.Deadtime), look)
	}
	look()
}

// strayBound is the time to give up waiting for a quorum, to probe, and to stop everything.
func (c *checker) strayBound(n *node) time.Duration {
	bound := 3*n.timing.Deadtime + 10*time.Second
	for _, r := range c.s.rsc {
		bound += 2 * r.stop
	}
	return bound
}

// mayStay reports whether a node that responds has a reason to leave a service alone: it has
// no configuration, that forbids a stop or serves it without quorum, or the agent cannot find the service.
func (c *checker) mayStay(i *instance) bool {
	n := i.n
	if n.primitive(i.rsc.name) == nil || i.rsc.served || i.rsc.traits.has(statusless) {
		return true
	}
	policy := controller.Option(n.d.app.rep.Root(), "no-quorum-policy")
	return policy == "freeze" || policy == "ignore" || slices.ContainsFunc(c.s.sc.Steps, func(e Step) bool {
		return e.At <= time.Duration(c.s.now) && (e.Verb == "maintenance" && e.Node == n.name || e.Verb == "unmanage" && c.s.rsc[e.Resource].set == i.rsc.set)
	})
}
