package sim

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/node/controller"
)

// checker watches over the invariants.
type checker struct {
	s       *sim
	views   map[agree.Ballot][]agree.Member
	digests map[string]string
	maxOpen agree.Ballot
	history []logged
	// incomplete are the views in which messages were dropped.
	incomplete []ccm.Instance
	// by are the views that committed the changes of history.
	by []agree.Ballot
	// configurations are the definitions that each has had, oldest first.
	configurations [][]definition
	// acked are changes whose client was told that they are done.
	acked map[uint64]bool
	// excuses say until when there is a cause for resources to move, by the set
	// of resources that depend on one another; -1 for all.
	excuses map[int]int64
	// doubled are the resources that have two owners.
	doubled map[string]double
	unsafe  bool // the quorum rule allows two owners
	fenced  bool // but lost nodes are fenced, so that there are none
	// Until when faults, and planned stops of daemons, may have consequences; lastStep is
	// when the last step was that is no fault.
	faultUntil, stoppedUntil, lastStep int64
	broken                             bool // a resource or an agent has failed, which may take a cleanup
	// disturbedUntil is until when something else than a loss of all heartbeat links may move a served address.
	disturbedUntil int64
}

// double is a time with two owners that no software can prevent: the quorum rule
// allows them, or a device had said that one of them is off.
type double struct {
	since int64
	lied  bool
}

func (c *checker) init(s *sim) {
	*c = checker{s: s, views: map[agree.Ballot][]agree.Member{}, digests: map[string]string{}, acked: map[uint64]bool{},
		excuses: map[int]int64{}, doubled: map[string]double{}}
	v := agree.Voters{}
	for _, n := range slices.Concat(s.sc.Nodes, s.sc.Arbiters) {
		v[n] = agree.Voter{Weight: agree.DefaultWeight}
		if w, ok := s.sc.Weights[n]; ok {
			v[n] = agree.Voter{Weight: w}
		}
	}
	c.unsafe = !s.quorum.Meets(v)
	fencing, err := cib.ParseBool(controller.Option(s.sc.CIB, "stonith-enabled"))
	c.fenced = fencing || err != nil // it is on unless said otherwise
	if len(v) == 2 && slices.Contains(s.sc.quorumPlugins(), "twonodes") {
		// Equal votes make a tie that twonodes breaks.
		c.unsafe = c.unsafe || slices.ContainsFunc(s.sc.Steps, func(e Step) bool { return e.Verb == "votes" })
	}
}

// view notes what a node tells of the membership.
func (c *checker) view(d *daemon, v agree.View) {
	d.n.record.noteView(v)
	if c.s.opts.Trace == nil && c.s.opts.Tell == nil {
		return
	}
	var names []string
	for _, m := range v.Members {
		if slices.Contains(v.Absent, m.Name) {
			m.Name += "(absent)"
		}
		names = append(names, m.Name)
	}
	c.s.tell(d.n, "view %v %s: %s, DC %q, %s", v.Ballot, v.Event, strings.Join(names, " "), v.DC, v.Reason)
}

// opened checks I1 and I4.
func (c *checker) opened(d *daemon, e agree.OpenedEvent) {
	c.s.stats.Views++
	if old, ok := c.views[e.Ballot]; ok && !slices.Equal(old, e.Members) {
		c.s.fail("I1", "ballot %v opened with %v and with %v", e.Ballot, old, e.Members)
	}
	c.views[e.Ballot] = e.Members
	if len(e.Members) > 1 {
		for _, m := range e.Members {
			c.s.byName[m.Name].reappear() // the others know that it lives
		}
	}
	log := upTo(d.app.log, e.Seq)
	if c.maxOpen.Less(e.Ballot) {
		c.maxOpen = e.Ballot
		for i, l := range c.history {
			if c.by[i] == e.Ballot {
				break // committed in this view: its opening is told when the DC has written it
			}
			if i >= len(log) || log[i] != l {
				c.lost("view %v of %s opens without the committed change %d", e.Ballot, d.n.name, l.seq)
				return
			}
		}
	}
	c.extend(d, log, e.Ballot)
}

// lost is a violation of I4, unless the quorum rule allows two histories.
func (c *checker) lost(format string, a ...any) {
	if c.unsafe {
		c.history, c.by = nil, nil // each half went its own way; the newer one counts from now on
		return
	}
	c.s.fail("I4", format, a...)
}

func (c *checker) committed(d *daemon, b agree.Ballot, seq uint64) {
	c.extend(d, upTo(d.app.log, seq), b)
}

// extend notes changes committed in a view, or before it; histories must be
// prefixes of one another.
func (c *checker) extend(d *daemon, log []logged, b agree.Ballot) {
	for i := min(len(log), len(c.history)) - 1; i >= 0; i-- {
		if c.history[i] != log[i] {
			c.lost("two histories are committed: change %d at %s differs from the one committed before", log[i].seq, d.n.name)
			break
		}
	}
	if len(log) > len(c.history) {
		c.s.stats.Changes += len(log) - len(c.history)
		c.history = slices.Clone(log)
		for len(c.by) < len(log) {
			c.by = append(c.by, b)
		}
	}
}

// stored checks I2: equal stamp and number, equal state. The machine holds what
// was written, and maybe more by now.
func (c *checker) stored(d *daemon, w *agree.Write) {
	if w.Stamp == nil && w.Snapshot == nil && w.Meta == nil && len(w.Changes) == 0 {
		return
	}
	x := d.m.Inspect()
	if x.Stamped.IsZero() || x.Diverged || x.Stamped != d.n.disk.st.Stamped { // a ballot that no disk has may be used again
		return
	}
	key := x.Stamped.String() + " " + strconv.FormatUint(x.Seq, 10)
	digest := d.m.StateDigest()
	if old, ok := c.digests[key]; ok && old != digest {
		c.s.fail("I2", "two states with the stamp and number %s, one of them on %s", key, d.n.name)
	}
	c.digests[key] = digest
}

// gated checks a start that has passed the gate (I5).
func (c *checker) gated(d *daemon, op *lrmcore.Op, in ccm.Instance) {
	if p := d.n.disk.st.Promised; agree.Ballot(in).Less(p) && !c.s.opts.Plant.Has(PlantForgetPromise) {
		c.s.fail("I5", "%s obeys %s of view %v after promising %v", d.n.name, op.Key(), agree.Ballot(in), p)
	}
}

// starting checks I6: nobody else runs it or is about to.
func (c *checker) starting(i *instance, op string) {
	c.s.logf(i.n, "%s of %s begins", op, i.name)
	if p := i.n.res[i.rsc.after]; p != nil && p.released && !p.active && !p.takenAsActive() && c.s.now >= p.doubtedUntil {
		c.s.fail("order", "%s begins to start on %s, where %s, which it needs, was stopped at the end of the lease", i.rsc.name, i.n.name, p.rsc.name)
		return
	}
	if i.rsc.shared || i.rsc.served || op == "promote" {
		return
	}
	for _, n := range c.s.nodes {
		o := n.res[i.rsc.name]
		if n == i.n || !o.busy() || n.still || op == "migrate_from" {
			continue
		}
		if c.excused(o) || c.excused(i) || c.unsafe || n.survivesALie(i.rsc) {
			continue
		}
		c.s.fail("I6", "%s begins to start on %s while %s runs it or has it in flight", i.rsc.name, i.n.name, n.name)
	}
}

// takenAsActive reports whether a resource is unmanaged and its probe has failed. The policy
// engine may neither stop it nor rule out that it runs.
func (i *instance) takenAsActive() bool {
	n := i.n
	if n.d == nil || n.guard.plan == nil {
		return false
	}
	id := n.primitive(i.rsc.name).ID() // it may have been renamed
	return (n.d.doubtful[id] || n.d.doubtful[i.rsc.name]) && n.guard.plan.Resources[id].Unmanaged
}

// excused reports whether the cluster could not know that it is active there.
func (c *checker) excused(i *instance) bool { return i.rogue || i.stray || i.overdue }

// owners are the nodes where a resource is active and running: one that is
// frozen does nothing.
func (c *checker) owners(r *resource) (out []*node, rogue bool) {
	for _, n := range c.s.nodes {
		if n.still {
			continue
		}
		if i := n.res[r.name]; i.active {
			out = append(out, n)
			rogue = rogue || c.excused(i)
		} else if slices.ContainsFunc(n.copies, func(i *instance) bool { return i.rsc == r && i.active }) {
			out = append(out, n)
		}
	}
	return out, rogue
}

// changed takes the news that a resource became active or inactive (I7).
func (c *checker) changed(i *instance) {
	s, r := c.s, i.rsc
	if i.active {
		s.tell(i.n, "%s is active", i.name)
		s.stats.Starts++
		if r.everRan && r.owner != i.n.name {
			s.stats.Failovers++
		}
		r.owner, r.everRan = i.n.name, true
	} else {
		s.tell(i.n, "%s is not active any more", i.name)
	}
	c.weigh(r)
}

// paused and resumed look at a node that freezes and wakes up.
func (c *checker) paused(n *node) { c.s.at(0, func() { c.all() }) }

func (c *checker) resumed(*node) { c.all() }

func (c *checker) all() {
	for _, name := range c.s.order {
		c.weigh(c.s.rsc[name])
	}
}

// weigh counts the owners of a resource.
func (c *checker) weigh(r *resource) {
	s := c.s
	owners, rogue := c.owners(r)
	switch {
	case len(owners) == 0 && r.everRan && r.downAt < 0:
		r.downAt = s.now
	case len(owners) > 0 && r.downAt >= 0:
		s.stats.Outages = append(s.stats.Outages, time.Duration(s.now-r.downAt))
		r.downAt = -1
	}
	if r.shared || r.served {
		c.promoted(r)
		return
	}
	old, there := c.doubled[r.name]
	lied := slices.ContainsFunc(owners, func(n *node) bool { return n.spectre || s.now < n.believedOff })
	switch {
	case len(owners) > 1 && !there:
		switch {
		case rogue:
			s.stats.Excused++
		case slices.ContainsFunc(owners, func(n *node) bool { return n.survivesALie(r) }) || c.unsafe && (!c.fenced || lied):
			if lied {
				s.stats.Lied++
			} else {
				s.stats.Doubles++
			}
			c.doubled[r.name] = double{s.now, lied}
			s.tell(nil, "%s has two owners: %s", r.name, nodeNames(owners))
		default:
			s.fail("I7", "%s is active on %s", r.name, nodeNames(owners))
		}
	case len(owners) < 2 && there:
		delete(c.doubled, r.name)
		s.tell(nil, "%s has one owner again, after %s", r.name, seconds(c.count(old)))
	}
}

// count adds the time of two owners that ends now, and returns it.
func (c *checker) count(d double) time.Duration {
	took := time.Duration(c.s.now - d.since)
	if d.lied {
		c.s.stats.LiedFor += took
	} else {
		c.s.stats.Double += took
	}
	return took
}

// excusedFor is how long after its cause a resource may still be moved: a
// transition under way ends first, and the next may wait for an operation.
const excusedFor = 3 * time.Minute

// excuse notes a cause for a resource to be stopped; "" means all of them. lasts
// is how long the cause itself is there.
func (c *checker) excuse(resource string, lasts time.Duration) {
	set := -1
	if r := c.s.rsc[resource]; r != nil {
		set = r.set
	}
	c.excuses[set] = max(c.excuses[set], c.s.now+int64(min(lasts, time.Hour)+excusedFor+c.s.sc.stopTimes()))
}

// commanded looks at a stop that the DC asks for: where the configuration has no
// wish about nodes, a healthy resource on a healthy member stays. Where views come
// about at random a cause may wait for a DC as long as it takes, so that there
// is nothing to say about a late move.
func (c *checker) commanded(d *daemon, op *lrmcore.Op) {
	s := c.s
	i := d.n.instance(op.Resource)
	if !s.sc.Sticky || s.sc.RandomViews || i == nil || i.rsc.shared || !i.active || c.excuses[i.rsc.set] > s.now || c.excuses[-1] > s.now || c.unsafe {
		return
	}
	if o, _ := c.owners(i.rsc); len(o) != 1 || d.ending || d.asked || d.n.stopped {
		return
	}
	if standby(d.app.rep.Root(), d.n.name) {
		return // the wish stands, however long a stop that failed has put it off
	}
	for _, l := range d.Held() {
		if x := d.n.instance(l.Op.Resource); x != nil && x.rsc.set == i.rsc.set && !x.rsc.cloned && configured(d.n.primitive(x.rsc.name)) != definitionOf(&l.Op) {
			return // so does a rename or change, however long its node was away
		}
	}
	for _, r := range s.rsc {
		if r.set == i.rsc.set && d.n.res[r.name].stopFailed {
			return // the stop is tried again when its failure has expired
		}
		if r.set == i.rsc.set && d.ctl.Attributes()["fail-count-"+r.name+"#start_0"] == "INFINITY" {
			return // a failed start bans the node, however late the DC hears of it
		}
		if r.set == i.rsc.set && !d.n.res[r.name].active {
			return // what belongs together is not complete here, and may be elsewhere
		}
		for _, n := range s.nodes {
			if r.set == i.rsc.set && n.d != nil && n.d.doubtful[r.name] {
				return // for all that the cluster knows, it is active there too; the news may be old
			}
		}
	}
	s.fail("move", "%s is told to %s %s although nothing failed and no rule asks for it", d.n.name, op.Name, op.Resource)
}

// standby reports whether the configuration keeps resources off a node.
func standby(config *cib.Element, node string) (on bool) {
	for _, n := range config.Path("configuration", "nodes").All("node") {
		if n.Get("uname") != node {
			continue
		}
		n.Walk(func(e *cib.Element) bool {
			on = on || e.Get("name") == "standby" && e.Get("value") == "on"
			return true
		})
	}
	return on
}

// codec sends a message through its form on the wire.
func (c *checker) codec(msg agree.Message) agree.Message {
	out, err := agree.Decode(7, agree.Encode(7, msg))
	if err != nil {
		c.s.fail("codec", "%T: %v", msg, err)
		return msg
	}
	return out
}

func nodeNames(list []*node) string {
	var names []string
	for _, n := range list {
		names = append(names, n.name)
	}
	return strings.Join(names, " and ")
}

// whole reports why the cluster is not whole, or "".
func (c *checker) whole() string {
	s := c.s
	var first *daemon
	for _, n := range s.nodes {
		if n.absent || n.stopped || n.out {
			continue
		}
		switch {
		case !n.up || n.d == nil:
			return n.name + " does not run"
		case !n.d.view.Quorum:
			return n.name + " has no quorum: " + n.d.view.Reason
		case first == nil:
			first = n.d
		case n.d.view.Instance != first.view.Instance:
			return fmt.Sprintf("%s is in view %v, %s in %v", n.name, n.d.view.Instance, first.n.name, first.view.Instance)
		}
		if len(n.d.view.Members) != s.present() || len(n.d.view.Absent) > 0 {
			return fmt.Sprintf("the view of %s has %d members", n.name, len(n.d.view.Present()))
		}
	}
	if first == nil {
		return "no node runs"
	}
	for _, name := range s.order {
		r := s.rsc[name]
		owners, _ := c.owners(r)
		// No daemon will probe a machine that was removed before its daemon had found what it started at boot.
		owners = slices.DeleteFunc(owners, func(n *node) bool { return n.out && n.res[name].stray })
		if !r.shared && len(owners) != 1 && (len(owners) > 1 || !s.nowhere(name)) {
			return fmt.Sprintf("%s is active on %d nodes", name, len(owners))
		}
	}
	return ""
}

// equal reports how the members differ in what they hold, or "".
func (c *checker) equal() string {
	var first *daemon
	for _, n := range c.s.nodes {
		switch {
		case n.d == nil || n.out:
		case first == nil:
			first = n.d
		default:
			if a, b := first.app.Digest(), n.d.app.Digest(); a != b {
				return fmt.Sprintf("the configurations of %s and %s differ", first.n.name, n.name)
			}
			if !slices.Equal(first.app.log, n.d.app.log) {
				return fmt.Sprintf("%s and %s hold different changes", first.n.name, n.name)
			}
		}
	}
	return ""
}

// members is how many nodes the view of a node has.
func (c *checker) members(n *node) int { return len(n.d.view.Members) }
