package agree

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Recovery from a lost majority.
//
// Ballot numbers are divided into generations. A recovery starts the next one,
// which the nodes declared gone cannot reach by counting, however long they run
// on their own. A node that sees a number from a later generation than its state
// is superseded: it promises that generation's first ballot, with no members. By
// the ordinary rules it then confirms no lease and joins no older view, also after
// a restart, and its heartbeats pass the news on. It counts again once a view of
// the new generation has given it the state.
const generationSize = 1_000_000_000

// The first ballots of a generation, as offsets from its start.
const (
	ballotReleasing = iota // promised by a superseded node that may still run resources
	ballotReleased         // promised by it when its last lease is a takeover time old
	ballotRecovered        // the stamp of the recovered state
)

// ErrTooSoon indicates a recovery that has to wait, because a node declared gone
// has not been silent for long enough.
var ErrTooSoon = errors.New("too soon to recover")

func generation(number uint64) uint64 { return number / generationSize }

// RecoveredBetween reports whether the cluster was recovered after one view number and before another.
func RecoveredBetween(earlier, later uint64) bool { return generation(earlier) < generation(later) }

// predates reports whether b is from before a recovery that c follows.
func (b Ballot) predates(c Ballot) bool { return RecoveredBetween(b.Number, c.Number) }

// superseded reports whether the cluster was recovered since this node last had
// its state.
func (m *Machine) superseded() bool { return m.stamped.predates(m.promised) }

// Recover removes the voters that an administrator declares gone for good, without
// a quorum, and admits the present stores of all the others. This node's state
// becomes the cluster's. With dryRun it only checks. The error wraps [ErrTooSoon]
// if waiting helps, and [ErrVoters] otherwise.
func (m *Machine) Recover(now int64, gone []string, dryRun bool) error {
	m.Tick(now)
	next, err := m.survivors(gone)
	if err != nil {
		return fmt.Errorf("%w (%w)", err, ErrVoters)
	}
	if wait := m.silenceNeeded(next); wait > 0 {
		return fmt.Errorf("%w: a lost node may hold its lease for another %v", ErrTooSoon, time.Duration(wait).Round(100*time.Millisecond))
	}
	if dryRun {
		return nil
	}
	m.stepDown()
	meta := &m.rep.meta
	m.rep.setVoters(next)
	meta.Prior, meta.Alone, meta.Edits = nil, Ballot{}, 0
	m.bind(Ballot{Number: (generation(m.maxSeen)+1)*generationSize + ballotRecovered, Proposer: m.cfg.Self}, nil)
	m.stamped, m.backoff, m.declined = m.promised, 0, nil
	m.persistWhole()
	m.learnVoters()
	m.note(true, "the cluster was recovered by an administrator; the voters are now %s", next.Sentence())
	m.settle()
	return nil
}

// unfitToRecover returns why this node's state cannot become the cluster's, or nil.
func (m *Machine) unfitToRecover() error {
	v := m.rep.meta.Voters
	_, votes := v[m.cfg.Self]
	switch {
	case m.stampedHere().IsZero():
		return errors.New("this node has no copy of the cluster's state; recover on a node that has one, or restore a backup")
	case m.isRetired():
		return errors.New("another machine has replaced this one, whose state is outdated; recover on another node, or restore a backup")
	case m.second:
		return errors.New("another machine was running with this node's name; recover there, or power it off and restart this daemon")
	case !votes || m.isArbiter(m.cfg.Self) || m.leaving != nil:
		return errors.New("this node cannot lead the cluster: it is an arbiter, has no vote, or is shutting down")
	case !m.listed(m.ownList, m.cfg.Autojoin):
		return fmt.Errorf("ha.cf of this node does not list the cluster's voters (%s); put its node lines back and restart it first", v.Sentence())
	}
	return nil
}

// survivors returns the voters after a recovery, or why there must be none.
func (m *Machine) survivors(gone []string) (Voters, error) {
	if err := m.unfitToRecover(); err != nil {
		return nil, err
	}
	v := m.rep.meta.Voters
	next := v.clone()
	for _, name := range gone {
		if err := m.mayBeGone(name); err != nil {
			return nil, err
		}
		delete(next, name)
	}
	if m.view.Quorum || m.hearsQuorum() {
		return nil, errors.New("the cluster has quorum and needs no recovery; quorate node remove takes out a dead node")
	}
	for _, p := range m.order {
		founder := p.disk != "" && m.declined[p.name].Disk == p.disk
		if p.alive && m.stamped.Less(p.stamped) && !m.isArbiter(p.name) && !founder {
			return nil, fmt.Errorf("%s has a newer state than this node; recover there", p.name)
		}
	}
	var missing []string
	for _, name := range next.Names() {
		x, p := next[name], m.peers[name]
		switch {
		case name == m.cfg.Self:
			x.Disk = m.cfg.Disk
		case p == nil || !p.alive:
			missing = append(missing, name)
		case p.row&m.self == 0:
			return nil, fmt.Errorf("%s does not hear this node; fix the link first", name)
		case !m.listed(p.list, p.free):
			return nil, fmt.Errorf("ha.cf of %s does not list the cluster's voters (%s); correct it and restart that node first", name, v.Sentence())
		default:
			x.Disk = p.disk
		}
		next[name] = x
	}
	if len(missing) > 0 {
		return nil, fmt.Errorf("neither running nor named as gone: %s; start or name each", strings.Join(missing, ", "))
	}
	// It could still form a quorum with a survivor that has stored neither its removal nor the recovery.
	for _, name := range m.rep.meta.Prior.Names() {
		if _, votes := v[name]; !votes && !slices.Contains(gone, name) {
			return nil, fmt.Errorf("the removal of %s was not completed; make sure that it is off, and name it too", name)
		}
	}
	return next, next.check()
}

// mayBeGone returns what contradicts the claim that a node is gone.
func (m *Machine) mayBeGone(name string) error {
	v, p := m.rep.meta.Voters, m.peers[name]
	_, votes := v[name]
	switch {
	case name == m.cfg.Self:
		return fmt.Errorf("%s is this node; name the nodes that are gone", name)
	case !votes && !m.wasRemoved(name):
		return fmt.Errorf("%s is not a voter (the voters are %s)", name, v.Sentence())
	case p == nil:
		return nil
	case p.alive || m.hearsRemoved(p):
		return fmt.Errorf("%s is still heard, so it is not gone; power it off and wait for deadtime, or do not name it", name)
	}
	for _, q := range m.order {
		if q.alive && q.row&p.bit != 0 {
			return fmt.Errorf("%s is still heard by %s, so it is not gone; fix the link or power it off", name, q.name)
		}
	}
	return nil
}

// hearsRemoved reports whether a removed node sent a heartbeat within deadtime.
func (m *Machine) hearsRemoved(p *peer) bool { return p.refused != 0 && m.now < p.refused+m.t.d }

// silenceNeeded is how much longer this node must listen before it recovers. A
// survivor that has just started has not had the time to hear the lost nodes, and
// its previous life may have confirmed their leases.
func (m *Machine) silenceNeeded(next Voters) int64 {
	last := m.start
	for _, p := range m.order {
		if _, stays := next[p.name]; stays {
			last = max(last, p.since)
		} else if p.ever && !p.alive {
			last = max(last, p.heard)
		}
	}
	return last + m.longestTakeover() - m.now
}

// settleGeneration makes a superseded node give way.
func (m *Machine) settleGeneration() {
	first := generation(m.maxSeen) * generationSize
	if m.promised.Number < first {
		if !m.stamped.IsZero() {
			m.note(true, "the cluster was recovered on another node; this node runs nothing until it has joined the recovered cluster")
		}
		m.stepDown()
		m.bind(Ballot{Number: first + ballotReleasing, Proposer: m.cfg.Self}, nil)
		m.spoiled = m.inst
	}
	if !m.superseded() || m.promised.Number != first+ballotReleasing {
		return
	}
	if end := m.base + m.t.t; m.hasBase && m.now < end {
		m.wake(end)
		return
	}
	m.bind(Ballot{Number: first + ballotReleased, Proposer: m.cfg.Self}, nil)
}

// awaitsGone delays the first view after a start while a node declared gone may
// run resources: such nodes can form their old quorum while all survivors are
// down. The wait is bounded, because such a node may never report its release.
func (m *Machine) awaitsGone() bool {
	first := generation(m.stamped.Number) * generationSize
	if first == 0 || !m.inst.IsZero() || len(m.rep.meta.Removed) == 0 {
		return false
	}
	end := m.start + m.t.k + m.t.k/4
	if slices.ContainsFunc(m.order, func(p *peer) bool {
		return m.wasRemoved(p.name) && m.hearsRemoved(p) && p.promised.Number < first+ballotReleased
	}) {
		end = m.start + 2*m.longestTakeover()
	}
	m.wake(end)
	return m.now < end
}

// admissible is the set of nodes with which this one may seek a view. A superseded
// node follows the recovered cluster, even if the other superseded nodes that it
// hears have more votes by its own outdated list.
func (m *Machine) admissible() uint64 {
	if !m.superseded() {
		return ^uint64(0)
	}
	set := m.self
	for _, p := range m.order {
		if p.alive && !p.stamped.predates(m.promised) {
			set |= p.row
		}
	}
	return set
}

// learnRemoved keeps removed nodes known when ha.cf no longer lists them, so that
// one that returns is told. They never take the last places from real nodes.
func (m *Machine) learnRemoved() {
	for _, name := range m.rep.meta.Removed {
		if len(m.names) < maxNodes/2 {
			m.learn(name)
		}
	}
}
