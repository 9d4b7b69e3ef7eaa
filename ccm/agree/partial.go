package agree

import "slices"

// Two members that lose only each other both look healthy to the DC, although one of them has to leave the view
// after a deadtime. So a member tells the DC of each one that has missed two heartbeats, once an interval until
// that one counts as dead. The report travels like a profile, in an echo to no incarnation.
const missedMark = 0x51_54_4d_05

// missed is a report that one member misses another.
type missed struct {
	from, of *peer
	until    int64
}

// reportMissed tells the DC which members this node has stopped hearing.
func (m *Machine) reportMissed() {
	dc := m.inst.Proposer
	if m.inst.IsZero() || dc == m.cfg.Self || m.isArbiter(m.cfg.Self) {
		return
	}
	for _, p := range m.order {
		if !p.alive || p.name == dc || !m.silent(p) || m.isArbiter(p.name) || !hasMember(m.instM, p.name) {
			continue
		}
		if !m.Hears(p.name) && m.now >= p.reportDue {
			p.reportDue = m.now + m.t.k
			m.datagram(dc, &Echo{Sent: m.now, Promised: Ballot{Number: missedMark << 32, Proposer: p.name}})
		}
		m.wake(max(p.reportDue, m.hearsUntil(p)+1))
	}
}

func (m *Machine) takeMissed(from *peer, e *Echo) {
	of := m.peers[e.Promised.Proposer]
	if e.Incarnation != 0 || e.Promised.Number != missedMark<<32 || of == nil {
		return
	}
	m.missed = slices.DeleteFunc(m.missed, func(r missed) bool { return r.until < m.now || r.from == from && r.of == of })
	m.missed = append(m.missed, missed{from, of, m.now + m.intervalOf(from)*3/2})
}

// partlyPartitioned reports whether a peer misses another member, or is missed by one, while both work with this node.
// Otherwise the fault is that of the other one, and says nothing about this peer.
func (m *Machine) partlyPartitioned(p *peer) bool {
	works := func(q *peer) bool { return hasMember(m.instM, q.name) && !m.silent(q) && m.acknowledges(q) }
	return slices.ContainsFunc(m.missed, func(r missed) bool {
		return m.now <= r.until && (r.from == p && works(r.of) || r.of == p && works(r.from))
	})
}
