package agree

import "slices"

// silent reports whether a peer has missed a heartbeat.
func (m *Machine) silent(p *peer) bool { return m.now-p.heard > m.intervalOf(p)*3/2 }

// unsteady reports whether a peer that counts as alive is silent, or was until just now.
func (m *Machine) unsteady(p *peer) bool {
	return p.alive && (m.silent(p) || p.resumed > p.since && m.now < p.resumed+returnBeats*m.t.k)
}

// missedByOutage reports whether a node may count as dead here only because of an outage of this node. A member
// was silent for a part of that deadtime too, and either hears the node or has said nothing since.
func (m *Machine) missedByOutage(p, member *peer) bool {
	hears := member.row&p.bit != 0
	if m.silent(member) {
		return member.alive && (hears || member.heard < p.heard+m.deadtimeOf(p))
	}
	return member.alive && hears && member.resumed > p.heard
}

// mayBeDeaf reports whether a node that is heard here was a member or silent less than a deadtime ago, and says that
// it hears another. A node that receives nothing for a short time goes on sending, so nobody finds it silent.
func (m *Machine) mayBeDeaf(p *peer) bool {
	return m.now < max(p.conf, p.resumed)+m.deadtimeOf(p) && p.row&^p.bit != 0
}

// MayRejoin reports whether a node outside the view may be kept out only by a short outage of its own
// or of a member. Two nodes miss each other for a deadtime if such outages overlap or follow each other.
func (m *Machine) MayRejoin(name string) bool {
	p := m.peers[name]
	if p == nil || hasMember(m.instM, name) {
		return false
	}
	anyMember := func(is func(*peer) bool) bool {
		return slices.ContainsFunc(m.order, func(other *peer) bool { return hasMember(m.instM, other.name) && is(other) })
	}
	if !p.alive {
		return anyMember(func(member *peer) bool { return m.missedByOutage(p, member) })
	}
	return m.silent(p) || m.now < p.resumed+returnBeats*m.t.k || m.mayBeDeaf(p) || anyMember(m.unsteady)
}
