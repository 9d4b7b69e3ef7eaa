package agree

import "slices"

// stake tells what would stop if a node were left out of the view (rule 14).
type stake uint8

const (
	// stakeUnknown, from any candidate, makes all stakes count for nothing.
	stakeUnknown stake = iota
	stakeIdle
	stakeOwner
)

// A stake travels like a profile, in an echo to no incarnation.
// It goes with the heartbeats after a change, and then with one in stakeRefresh.
const (
	stakeMark    = 0x51_54_4d_02
	stakeRepeats = 3
	stakeRefresh = 50
)

// ownStake is what this node has last sent, until when it repeats that, and when it is due again.
type ownStake struct {
	owner      bool
	sent       stake
	until, due int64
}

// SetOwner tells whether this node runs something that another would have to take over.
func (m *Machine) SetOwner(owner bool) { m.stake.owner = owner }

// sendStake comes before a heartbeat. A node that has restarted sends it before its first view, which depends on it.
func (m *Machine) sendStake() {
	s, current := &m.stake, stakeIdle
	switch {
	case len(m.names) < 3, m.inst.IsZero() && (m.stamped.IsZero() || m.row() == m.self):
		return
	case m.second: // a peer that has just started would take it for the holder of the name; only its heartbeats say otherwise
		return
	case slices.ContainsFunc(m.order, func(p *peer) bool { return p.shunned > m.now }):
		current = stakeUnknown // a member that does not do its part has to go, whatever it runs
	case s.owner && !m.unfit:
		current = stakeOwner
	}
	if current != s.sent {
		s.sent, m.targetOK = current, false
		m.repeatStake()
	}
	if m.now <= s.until || m.now >= s.due || current == stakeUnknown {
		s.due = m.now + stakeRefresh*m.t.k
		m.datagram("", &Echo{Sent: m.now, Promised: Ballot{Number: stakeMark<<32 | uint64(current)}})
	}
}

func (m *Machine) repeatStake() { m.stake.until = m.now + stakeRepeats*m.t.k }

func (m *Machine) takeStake(p *peer, e *Echo) {
	if e.Incarnation != 0 || e.Promised.Number>>32 != stakeMark || e.Sent < p.sent && p.beaten {
		return
	}
	if s := stake(e.Promised.Number); s != p.stake {
		p.stake, m.targetOK = s, false
	}
}

// fading reports whether a peer has probably crashed, and others have only noticed that sooner.
func (m *Machine) fading(p *peer) bool { return m.now-p.heard > m.patienceFor(p)/4*3 }

// stakes are the peers that are worth most and least in a view. An arbiter is worth less than
// an idle node, which would be fenced if it were left out.
type stakes struct{ owners, arbiters uint64 }

func (m *Machine) stakesOf(candidates uint64) (s stakes) {
	for _, p := range m.order {
		switch {
		case p.bit&candidates == 0:
		case p.stake == stakeUnknown || m.stake.sent == stakeUnknown:
			return stakes{}
		case m.isArbiter(p.name):
			s.arbiters |= p.bit
		case p.stake == stakeOwner && !m.fading(p):
			s.owners |= p.bit
		}
	}
	return s
}
