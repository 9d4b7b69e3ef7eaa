package sim

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/node/claim"
	"github.com/quorate/quorate/pkg/node/controller"
)

// The invariants of addresses that are served without quorum, which take the place of I6 and I7.

// front is a set of addresses that move together.
type front struct {
	addresses []*resource
	// waiting tells since when each daemon could have taken them while nobody had them.
	waiting map[*daemon]int64
	// steady tells that they had one owner when the heartbeat links were lost, and nothing else has happened since.
	steady bool
}

// exposure is what the checks remember of one address.
type exposure struct {
	// cached is the machine to which clients send.
	cached *node
	// single is when it last had no two owners that must settle it, and known when clients last had no reason to complain.
	single, known int64
	// unheard tells that the service network has had a fault since the clients last knew the owner.
	unheard bool
}

// noteServed notes a step, or with nil the loss of a machine.
func (c *checker) noteServed(e *Step) {
	s := c.s
	switch {
	case e != nil && slices.Contains([]string{"expect", "edit", "mend"}, e.Verb):
		return
	case e != nil && e.Verb == "outage":
		for _, f := range s.fronts {
			f.steady = c.disturbedUntil <= s.now && !c.unsafe && !c.broken && s.sc.Sticky && !s.sc.RandomViews && !s.sc.DirectedViews && !s.sc.Loose &&
				len(s.sc.Weights) == 0 && // a node may have quorum by itself, and then takes over
				controller.Option(s.sc.CIB, "no-quorum-policy") != "suicide" &&
				!slices.ContainsFunc(f.addresses, func(r *resource) bool { owners, _ := c.owners(r); return len(owners) != 1 })
		}
		return
	case e != nil:
		c.disturbedUntil = max(c.disturbedUntil, s.now+int64(e.lasts()+aftermath))
	default:
		c.disturbedUntil = max(c.disturbedUntil, s.now+int64(aftermath))
	}
	for _, f := range s.fronts {
		f.steady = false
		for _, r := range f.addresses {
			r.unheard = r.unheard || e != nil && e.Verb == "port"
		}
	}
}

// servedChanged takes the news that an address has come or gone.
func (c *checker) servedChanged(i *instance) {
	for _, f := range c.s.fronts {
		if !slices.Contains(f.addresses, i.rsc) {
			continue
		}
		if clear(f.waiting); f.steady {
			what := map[bool]string{true: "takes", false: "loses"}[i.active]
			c.s.fail("steady", "%s %s %s, although only the heartbeat links were lost", i.n.name, what, i.name)
		}
	}
	if owners, _ := c.owners(i.rsc); len(owners) > 1 { // a DC that hears of both stops both
		c.excuse(i.name, c.s.sc.bound())
	}
}

// watchFronts looks again and again at what may be wrong only for a while.
func (c *checker) watchFronts() {
	c.s.at(int64(c.s.timing.Beat), func() {
		for _, f := range c.s.fronts {
			c.available(f)
			for _, r := range f.addresses {
				c.single(r)
				c.known(r)
			}
		}
		c.watchFronts()
	})
}

// answering are the machines that have an address and can be reached there.
func (c *checker) answering(r *resource) []*node {
	owners, _ := c.owners(r)
	return slices.DeleteFunc(owners, func(n *node) bool { return !n.plugged() })
}

func (s *sim) lossy() bool {
	return slices.ContainsFunc(s.nodes, func(n *node) bool { return n.port.loss > 0 })
}

// settling is the time for a lifetime to end, for an owner to announce again, and for the operations that follow.
func (c *checker) settling() int64 {
	var deadtime, operations time.Duration
	for _, n := range c.s.nodes {
		deadtime = max(deadtime, n.timing.Takeover)
	}
	for _, r := range c.s.rsc {
		if r.served {
			operations += r.start + r.stop + monitorTime
		}
	}
	return int64(deadtime + 10*claim.TimingOf(deadtime).Period + operations + time.Second)
}

// misbehaves reports whether an agent of a served resource has a fault on a node, or may still be waited for.
func (n *node) misbehaves() bool {
	return n.unwritable > n.s.now || slices.ContainsFunc(n.s.order, func(name string) bool {
		until := n.faulty[name]
		return n.s.rsc[name].served && until != 0 && until-int64(aftermath-2*servedTimeout) > n.s.now
	})
}

// leftAlone reports whether the operator may have told some node not to touch an address.
func (c *checker) leftAlone(r *resource) bool {
	return slices.ContainsFunc(c.s.nodes, func(n *node) bool {
		plan := n.guard.plan
		return plan != nil && (plan.Maintenance || plan.Resources[r.name].Unmanaged || n.res[r.name].active && plan.Keeps(r.name))
	})
}

// single checks that two machines which reach each other do not keep an address. Between
// two that have quorum the DC decides, and I8 waits for that.
func (c *checker) single(r *resource) {
	s, owners := c.s, c.answering(r)
	switch {
	case len(owners) < 2, s.lossy(), c.leftAlone(r),
		!slices.ContainsFunc(owners, func(n *node) bool { return n.d == nil || !n.d.view.Quorum && !(c.unsafe && n.d.m.Lease().Valid) }),
		slices.ContainsFunc(owners, func(n *node) bool {
			return n.misbehaves() || c.excused(n.res[r.name]) || n.holdsRemainder(r) || n.d != nil && !n.hasDC() && n.regroups()
		}):
		r.single = s.now
	case s.now-r.single > c.settling()+diskDelay(owners):
		s.fail("twice", "%s has been on %s for %s, although they reach each other", r.name, nodeNames(owners), seconds(time.Duration(s.now-r.single)))
	}
}

// holdsRemainder reports whether a node lacks the address that is probed for the set of r, has no DC
// to repair that, and does not decide by itself yet because it has a lease.
func (n *node) holdsRemainder(r *resource) bool {
	return n.d != nil && (!n.hasDC() || n.viewIsDeserted() || n.cannotRepair(r)) && n.d.m.Lease().Valid && slices.ContainsFunc(n.s.fronts, func(f *front) bool {
		return slices.Contains(f.addresses, r) && !n.res[f.addresses[0].name].active
	})
}

// cannotRepair reports whether a failed stop keeps the DC from repairing the set of r on a node: a stop in
// that set, or any that has the node fenced.
func (n *node) cannotRepair(r *resource) bool {
	return slices.ContainsFunc(n.s.order, func(name string) bool {
		return n.res[name].stopFailed && (n.s.checks.fenced || slices.ContainsFunc(n.s.fronts, func(f *front) bool {
			return slices.Contains(f.addresses, r) && slices.Contains(f.addresses, n.s.rsc[name])
		}))
	})
}

// viewIsDeserted reports whether no other member is left in a node's view. Its DC can then commit nothing.
func (n *node) viewIsDeserted() bool {
	return len(n.d.view.Members) > 1 && !slices.ContainsFunc(n.s.nodes, func(o *node) bool {
		return o != n && o.d != nil && o.d.view.Instance == n.d.view.Instance
	})
}

// diskDelay is how long a node with a full disk may wait for its write before it gives its view up.
func diskDelay(nodes []*node) (delay int64) {
	for _, n := range nodes {
		if n.disk.full {
			delay = max(delay, int64(n.timing.Deadtime))
		}
	}
	return delay
}

// known checks that the clients come to know the only owner. One with quorum does not repeat
// what a fault of the service network has swallowed: the clients have to ask again.
func (c *checker) known(r *resource) {
	s, owners := c.s, c.answering(r)
	sound := !slices.ContainsFunc(s.nodes, func(n *node) bool { return n.port != port{} })
	switch {
	case len(owners) != 1, s.lossy(), !owners[0].responds(), owners[0].misbehaves(), c.unsafe, c.leftAlone(r):
		r.known = s.now
	case r.cached == owners[0], r.unheard && owners[0].d.m.Lease().Valid:
		r.cached, r.known, r.unheard = owners[0], s.now, !sound
	case s.now-max(r.known, owners[0].d.born) > c.settling(): // a restart may fall between two checks
		s.fail("arp", "%s is on %s, but for %s the clients have not been told", r.name, owners[0].name, seconds(time.Duration(s.now-r.known)))
	}
}

// available checks that a node without quorum does not leave addresses unserved.
func (c *checker) available(f *front) {
	s := c.s
	if s.sc.Served == "" { // the model cannot tell who is fit by the rules of any configuration
		return
	}
	if !slices.ContainsFunc(f.addresses, func(r *resource) bool { return len(c.answering(r)) == 0 }) ||
		c.leftAlone(f.addresses[0]) || slices.ContainsFunc(s.nodes, (*node).misbehaves) ||
		slices.ContainsFunc(c.answering(f.addresses[0]), func(n *node) bool { return n.d != nil && n.d.view.Quorum }) {
		clear(f.waiting)
		return
	}
	for _, n := range s.nodes {
		since, waits := f.waiting[n.d]
		// A new daemon first waits for a quorum, and only a monitor finds an address that was removed.
		bound := 2*c.settling() + int64(2*len(s.nodes))*int64(claim.TimingOf(n.timing.Deadtime).Period)
		if c.broken {
			bound += int64(servedMonitor + servedTimeout)
		}
		switch {
		case !n.candidate():
			delete(f.waiting, n.d)
		case !waits:
			f.waiting[n.d] = s.now
		case s.now-since > bound:
			s.fail("unserved", "for %s nobody has served %s, although %s could", seconds(time.Duration(s.now-since)), f.addresses[len(f.addresses)-1].name, n.name)
		}
	}
}

// regroups reports whether a node is between two views. With random views that may last, and its lease holds meanwhile.
func (n *node) regroups() bool { return n.s.sc.RandomViews && n.d.m.Lease().Valid }

// hasDC reports whether a node has quorum in a view that its DC still has, too.
func (n *node) hasDC() bool {
	dc := n.s.byName[n.d.view.DC]
	return n.d.view.Quorum && dc != nil && dc.d != nil && dc.d.view.Quorum && dc.d.view.Instance == n.d.view.Instance
}

// probesHang reports whether an agent may delay the probes that a new daemon makes before it serves anything.
func (n *node) probesHang() bool {
	return n.d.view.Instance.IsZero() && slices.ContainsFunc(n.s.order, func(name string) bool { return n.faulty[name] > n.s.now })
}

// candidate reports whether a node has no quorum, and is fit by its own copy of the configuration.
func (n *node) candidate() bool {
	if n.arbiter || n.out || !n.responds() || !n.plugged() || n.d.asked || n.d.view.Quorum || n.regroups() || n.probesHang() {
		return false
	}
	if cause := n.d.view.Cause; cause == agree.CauseRemoved || cause == agree.CauseNameInUse { // a recovery that a kill has cut short leaves it removed
		return false
	}
	if n.d.app.rep.KeptElsewhere(n.name, []string{"vip", "vip2"}) { // as it last knew
		return false
	}
	root := n.d.app.rep.Root()
	for name := range n.d.ctl.Attributes() {
		if _, id, _ := strings.Cut(name, "fail-count-"); id != "" {
			if id, _, _ = strings.Cut(id, "#"); n.s.rsc[base(id)] != nil && n.s.rsc[base(id)].served {
				return false
			}
		}
	}
	return n.primitive("vip") != nil && !standby(root, n.name) && controller.Option(root, "no-quorum-policy") != "suicide" &&
		slices.ContainsFunc(root.Path("configuration", "nodes").All("node"), func(e *cib.Element) bool { return e.Get("uname") == n.name })
}
