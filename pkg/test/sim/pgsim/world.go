// Package pgsim runs the cores of package postgres on modelled servers, in virtual time and under random faults.
//
// The model gives the cores less than a real cluster does. Nobody is fenced: a primary that has lost
// quorum goes on running beside its successor. Writes of the record may take effect long after their timeout.
package pgsim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/postgres"
)

const (
	tick = 50 * time.Millisecond
	// Stormy is how long the faults of one run go on.
	Stormy = 5 * time.Minute
	// calm is the time that the database then has to recover, without an operator.
	calm = 2 * time.Minute
)

// Options describe a run.
type Options struct {
	// Servers is their number. Two have an arbiter.
	Servers int
	Seed    uint64
	Plant   Plant
	// Trace, if set, gets a line for each event.
	Trace func(string)
}

// Result counts what happened in a run.
type Result struct {
	Faults, Promotions, Rewinds, Commits int
}

type world struct {
	Options
	Result
	rand       *rand.Rand
	now        time.Duration
	nodes      []*node
	names      []string
	durability postgres.Durability
	arbiterOff bool

	// record and revision are the register that a quorum stores, and writes are on their way to it.
	record   postgres.Record
	revision int
	writes   []*write

	// role is the node to which the scheduler has given the promoted role.
	role      *node
	roleSince time.Duration

	// newest is the server that was promoted last, and acknowledged the last commit that must never be lost.
	newest       *node
	acknowledged []entry
	timelines    map[uint32]bool
	entries      int

	repairs   []repair
	violation error
}

type write struct {
	revision int
	record   postgres.Record
	due      time.Duration
	done, ok bool
}

// Run plays one seed. The error is a violation.
func Run(o Options) (Result, error) {
	w := &world{Options: o, rand: rand.New(rand.NewPCG(o.Seed, uint64(o.Servers))), timelines: map[uint32]bool{}}
	w.durability = pick(w, []postgres.Durability{postgres.Sync, postgres.Sync, postgres.Sync, postgres.Strict, postgres.Async})
	for i := range o.Servers {
		n := &node{w: w, name: fmt.Sprintf("n%d", i+1), server: server{state: postgres.Empty}}
		w.nodes, w.names = append(w.nodes, n), append(w.names, n.name)
	}
	ticksPerFault := pick(w, []int{20, 60, 200})
	for ; w.now < Stormy+calm && w.violation == nil; w.now += tick {
		if w.now < Stormy && w.chance(ticksPerFault) {
			w.fault()
		}
		w.advance()
		if w.now > Stormy && len(w.repairs) == 0 && w.unrecovered() == nil {
			return w.Result, w.violation
		}
	}
	if w.violation == nil {
		w.violate("no recovery: %v", w.unrecovered())
	}
	return w.Result, w.violation
}

func (w *world) advance() {
	w.repair()
	w.applyWrites()
	w.schedule()
	for _, i := range w.rand.Perm(len(w.nodes)) {
		if n := w.nodes[i]; !n.off {
			n.work()
			n.supervise()
		}
	}
}

func (w *world) chance(oneIn int) bool { return w.rand.IntN(oneIn) == 0 }

// within returns a moment in the next while.
func (w *world) within(d time.Duration) time.Duration {
	return w.now + time.Duration(w.rand.Int64N(int64(d)))
}

func pick[T any](w *world, from []T) T { return from[w.rand.IntN(len(from))] }

func (w *world) node(name string) *node {
	if i := slices.Index(w.names, name); i >= 0 {
		return w.nodes[i]
	}
	return nil
}

func (w *world) trace(format string, args ...any) {
	if w.Trace != nil {
		w.Trace(fmt.Sprintf("%8.2f ", w.now.Seconds()) + fmt.Sprintf(format, args...))
	}
}

func (w *world) violate(format string, args ...any) {
	if w.violation == nil {
		w.violation = fmt.Errorf("at %v: %s", w.now, fmt.Sprintf(format, args...))
	}
}

// member reports whether a node is in a partition with quorum.
func (w *world) member(n *node) bool {
	votes, voters := 0, max(len(w.nodes), 3)
	if len(w.nodes) == 2 && !w.arbiterOff {
		votes++
	}
	for _, other := range w.nodes {
		if !other.off && !other.partitioned {
			votes++
		}
	}
	return !n.off && !n.partitioned && 2*votes > voters
}

func (w *world) applyWrites() {
	w.writes = slices.DeleteFunc(w.writes, func(x *write) bool {
		if w.now < x.due || !slices.ContainsFunc(w.nodes, w.member) {
			return false
		}
		if x.done, x.ok = true, x.revision == w.revision; x.ok {
			w.store(x.record)
		}
		return true
	})
}

func (w *world) store(r postgres.Record) {
	w.record = r
	w.revision++
	w.trace("record %+v", r)
}

// schedule gives the role to the member with the best score, as it was some time ago.
func (w *world) schedule() {
	if !w.chance(3) {
		return
	}
	var best *node
	for _, n := range w.nodes {
		if w.member(n) && n.published && n.score > 0 && (best == nil || n.score > best.score) {
			best = n
		}
	}
	switch old := w.role; {
	case old == nil:
		if best != nil {
			w.trace("%s gets the role", best.name)
			w.role, w.roleSince, best.promoted = best, w.now, true
		}
	case !w.member(old):
		w.role = nil // it is not told
	case old.state == postgres.Primary && old.promoted && (best == nil || best == old || best.score == old.score):
		w.roleSince = w.now
	case old.promoted && (old.state == postgres.Primary || w.now-w.roleSince > 20*time.Second):
		old.promoted = false
	case !old.promoted && old.state != postgres.Primary:
		w.role = nil
	}
	for _, n := range w.nodes {
		if n != w.role && w.member(n) && w.chance(10) {
			n.promoted = false
		}
	}
}

// unrecovered returns what still lacks.
func (w *world) unrecovered() error {
	p := w.node(w.record.Primary)
	if p == nil || p != w.role || p.state != postgres.Primary {
		return fmt.Errorf("no primary runs; the record is %+v", w.record)
	}
	for _, n := range w.nodes {
		if _, streams := p.flushed[n.name]; n != p && (!streams || !n.isPrefixOf(&p.server)) {
			return fmt.Errorf("%s does not replicate: %+v", n.name, n.report)
		}
	}
	if len(w.record.Standbys) < min(len(w.nodes)-1, 2) || len(p.waiting) > 20 {
		return fmt.Errorf("%v are in sync, and %d commits wait", w.record.Standbys, len(p.waiting))
	}
	return nil
}

// checkKept is the promise: the newest primary has every acknowledged commit.
func (w *world) checkKept() {
	if n := len(w.acknowledged); n > 0 && (len(w.newest.wal) < n || w.newest.wal[n-1] != w.acknowledged[n-1]) {
		w.violate("the primary %s lacks the acknowledged commit %d", w.newest.name, w.acknowledged[n-1].id)
	}
}
