package sim

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/node/nodecore"
)

// node is one machine: what is true of it whatever its daemon believes.
type node struct {
	s    *sim
	id   int
	name string
	r    *rng
	clk  clock
	port port
	disk disk
	lost []disk // those that were lost, as they were

	up     bool
	power  int   // counts its lives as a machine
	frozen int64 // the end of its last freeze
	still  bool  // it is frozen: nothing runs on it, and on waking the guard is the first
	hung   int64 // until then the daemon does not run
	// hangEnds is the last value of hung, and outlasts the daemon.
	hangEnds int64
	res      map[string]*instance
	copies   []*instance // those of res that are copies of clones, by name
	faults   map[agentFault]int64
	faulty   map[string]int64 // until when a fault of an agent may have consequences, by resource
	guard    *guard
	exec     *executor // the newest; its core stands for the journal
	// orphans are the stops that executors have left running, by the id of the resource.
	orphans map[string]*operation
	// unwritable is until when writes to the journal fail, and recorded what it listed before.
	unwritable int64
	recorded   []string
	timing     agree.Timing
	// attributes are those of its last daemon.
	attributes nodecore.Attributes
	// evidence is what that one knew of lost nodes, and lastRun when it last ran, by the node's clock.
	evidence *fencing.History
	lastRun  int64
	d        *daemon        // nil when none runs
	life     int            // counts the daemons
	absent   bool           // shall stay down until told otherwise
	newest   uint64         // the highest incarnation it ever had
	hacf     []string       // the voters that its ha.cf names
	votes    map[string]int // their votes there, nil: those of the scenario
	arbiter  bool           // it votes and runs nothing
	out      bool           // it is no part of the cluster: not added yet, or removed
	gone     bool           // a recovery has taken it out
	stopped  bool           // its daemon was stopped on request
	spectre  bool           // a fence device said that it is off, and it lives on apart from the others
	// believedOff is until when that report may still cause a takeover, although the node has rejoined.
	believedOff int64
	record      record
}

// local is what its clock shows.
func (n *node) local() int64 { return n.clk.local(n.s.now) }

// now is the time for what measures durations.
func (n *node) now() time.Time { return n.clk.steady(n.s.now) }

// machineAfter runs f after a delay unless the machine loses power before, and
// not while it is frozen.
func (n *node) machineAfter(delay int64, f func()) {
	power := n.power
	var g func()
	g = func() {
		switch {
		case n.power != power || !n.up:
		case n.still:
			n.s.at(n.frozen-n.s.now, g)
		default:
			f()
		}
	}
	n.s.at(delay, g)
}

// daemonAfter runs f after a delay in this life of the daemon, and not while it
// does not run.
func (n *node) daemonAfter(d *daemon, delay int64, f func()) {
	n.s.at(delay, func() {
		switch {
		case n.d != d:
		case n.still || n.hung > n.s.now:
			d.overdue = append(d.overdue, f)
			n.runOverdue(d)
		default:
			f()
		}
	})
}

// runOverdue runs the oldest overdue function once the daemon runs again. Taking the
// oldest keeps a session's messages in order when a second fault prolongs the pause.
func (n *node) runOverdue(d *daemon) {
	switch {
	case n.d != d:
	case n.still || n.hung > n.s.now:
		n.s.at(max(n.frozen, n.hung)-n.s.now, func() { n.runOverdue(d) })
	default:
		f := d.overdue[0]
		d.overdue = d.overdue[1:]
		f()
	}
}

// atLocal is daemonAfter for a time of the node's own clock, never before it: a
// clock whose rate falls meanwhile is waited for.
func (n *node) atLocal(d *daemon, local int64, f func()) {
	n.daemonAfter(d, n.clk.until(n.s.now, local), func() {
		if n.local() < local {
			n.atLocal(d, local, f)
			return
		}
		f()
	})
}

// boot switches the machine on; its daemon starts at once.
func (n *node) boot() {
	if n.up {
		return
	}
	n.up, n.absent = true, false
	n.power++
	n.s.tell(n, "boots")
	if !n.out {
		n.autostart()
	}
	n.startDaemon()
}

// crash switches the machine off.
func (n *node) crash() {
	if !n.up {
		return
	}
	n.s.tell(n, "loses power%s", n.holding())
	n.s.checks.noteServed(nil)
	n.up, n.spectre, n.believedOff, n.record = false, false, 0, record{rebooted: true}
	n.power++
	n.d = nil
	n.life++
	n.frozen, n.hung, n.still = 0, 0, false
	clear(n.orphans)
	n.guard, n.exec, n.recorded, n.evidence = &guard{}, nil, nil, nil
	for _, i := range n.instances() {
		i.reset()
	}
}

// holding is a phrase on what is active here, for stories.
func (n *node) holding() string {
	var names []string
	for _, i := range n.instances() {
		if i.active {
			names = append(names, i.name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return fmt.Sprintf(" holding %v", names)
}

// kill ends the daemon without a word.
func (n *node) kill(why string) {
	for _, f := range n.s.fronts { // a whole life of the daemon may fall between two regular checks
		for _, r := range f.addresses {
			n.s.checks.single(r)
		}
	}
	if n.d == nil {
		return
	}
	n.s.tell(n, "%s%s", why, n.holding())
	if n.d.node != nil {
		n.attributes, n.evidence = n.d.node.Attributes(), n.d.node.Evidence()
	}
	n.d = nil
	n.life++
	n.hung = 0
	n.daemonGone()
}

// freeze stops the whole machine for a time; its clock goes on.
func (n *node) freeze(until int64) {
	if !n.up || until <= n.frozen {
		return
	}
	n.s.tell(n, "freezes for %s%s", seconds(time.Duration(until-n.s.now)), n.holding())
	if !n.still {
		n.s.checks.paused(n)
	}
	n.frozen, n.still = until, true
	// The guard's timers are the first to run when it wakes up.
	power := n.power
	if fires := max(0, n.guard.stop-n.local()+int64(n.timing.Watchdog-n.timing.Lease)); n.s.sc.Watchdog && n.guard.on && n.s.now+fires < until {
		n.s.at(fires, func() {
			if n.power == power {
				n.reset("nothing pets its watchdog")
			}
		})
	}
	n.s.at(until-n.s.now, func() {
		if n.power == power && n.frozen == until {
			n.wake()
		}
	})
}

// wake is the end of a freeze.
func (n *node) wake() {
	n.still = false
	n.s.tell(n, "wakes up%s", n.holding())
	n.guardLook(true)
	n.s.checks.resumed(n)
}

// startDaemon starts the daemon.
func (n *node) startDaemon() {
	if !n.out {
		n.launch(false)
	}
}

// launch starts a daemon as soon as it can take over from the one before.
func (n *node) launch(inPlace bool) {
	n.life++
	life := n.life
	n.stopped = false
	var try func()
	try = func() {
		switch {
		case n.life != life || n.d != nil:
		case n.succeed():
			n.runDaemon(inPlace)
		default:
			n.machineAfter(int64(n.timing.Beat), try)
		}
	}
	n.machineAfter(n.r.between(0, int64(50*time.Millisecond)), try)
}

// runDaemon makes a new life of the daemon.
func (n *node) runDaemon(inPlace bool) {
	s := n.s
	if n.disk.full {
		s.tell(n, "the daemon cannot start: the disk is full")
		n.machineAfter(int64(s.timing.Deadtime), func() {
			if n.d == nil && !n.absent && !n.stopped {
				n.startDaemon()
			}
		})
		return
	}
	s.lives++
	inherited := n.inheritance(inPlace)
	d := newDaemon(n, n.disk.nextLife(), inherited)
	arbiters := slices.DeleteFunc(slices.Clone(s.sc.Arbiters), func(name string) bool { return !slices.Contains(n.hacf, name) })
	m, err := agree.New(agree.Config{Self: n.name, Nodes: n.hacf, Weights: n.weights(), Arbiters: arbiters, Incarnation: d.inc, Disk: n.disk.id,
		Quorum: s.quorum, Timing: n.timing, InStep: s.inStep(), Machine: uint32(n.id<<20 + n.power), Resumed: inherited.Evidence != nil, Seed: s.opts.Seed + uint64(n.id)<<32 + s.lives, Plant: s.plant()}, n.disk.st, d.app, n.local())
	if err != nil {
		s.fail("start", "%s cannot start from its own disk: %v", n.name, err)
		return
	}
	d.m = m
	n.d = d
	s.tell(n, "the daemon starts, promised %v, state %v", n.disk.st.Promised, n.disk.st.Stamped)
	d.start()
}

// weights are the votes that its ha.cf names.
func (n *node) weights() map[string]int {
	if n.votes != nil {
		return n.votes
	}
	w := map[string]int{}
	for name, v := range n.s.sc.Weights {
		if slices.Contains(n.hacf, name) {
			w[name] = v
		}
	}
	return w
}

// plant is what the agreement is to leave out.
func (s *sim) plant() agree.Plant {
	p := s.opts.Plant.Agree
	if s.sc.RandomViews {
		p |= agree.PlantAnyTarget
	}
	if s.sc.DirectedViews {
		p |= agree.PlantDirected
	}
	return p
}

// expireFaults ends what is over of the agents' faults.
func (n *node) expireFaults() {
	maps.DeleteFunc(n.faults, func(_ agentFault, until int64) bool { return until <= n.s.now })
}

// inStep reports whether heartbeats keep in step, as the daemon's do. Odd seeds leave their
// phases free, as they are in a large cluster and after a change of the DC.
func (s *sim) inStep() bool { return s.opts.Seed%2 == 0 }
