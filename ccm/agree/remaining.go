package agree

import "slices"

// QuorumWithout reports whether the installed view keeps its quorum if these members leave. It counts
// neither on a voter that has missed two heartbeats, nor on an arbiter that only they can reach.
func (m *Machine) QuorumWithout(names []string) bool {
	stays := func(name string) bool {
		return hasMember(m.instM, name) && !slices.Contains(names, name) && m.Hears(name)
	}
	return m.has(func(name string) bool {
		return stays(name) && (!m.isArbiter(name) || slices.ContainsFunc(m.instM, func(o Member) bool {
			return !m.isArbiter(o.Name) && stays(o.Name) && m.saysItHears(name, o.Name) && m.saysItHears(o.Name, name)
		}))
	})
}

// Hears reports whether a node is this one, or has not missed its last two heartbeats.
func (m *Machine) Hears(name string) bool {
	p := m.peers[name]
	return name == m.cfg.Self || p != nil && p.alive && m.now <= m.hearsUntil(p)
}

func (m *Machine) hearsUntil(p *peer) int64 { return p.heard + m.intervalOf(p)*5/2 }

// Answers reports whether a node is heard, and has not failed to acknowledge the last two heartbeats of this one.
// On the DC, it must also not have lost its link to another member.
func (m *Machine) Answers(name string) bool {
	p := m.peers[name]
	return m.Hears(name) && (p == nil || m.acknowledges(p) && !m.partlyPartitioned(p))
}

// acknowledges tells a working peer from one that receives nothing, which goes on sending.
func (m *Machine) acknowledges(p *peer) bool { return m.now-max(p.echoedAt, p.since) <= m.t.k*5/2 }

// saysItHears reports whether this node or a peer has last reported that it hears another.
func (m *Machine) saysItHears(listener, sender string) bool {
	row := m.row()
	if listener != m.cfg.Self {
		row = m.peers[listener].row
	}
	return row&m.mask([]string{sender}) != 0
}
