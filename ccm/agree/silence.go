package agree

import "slices"

// silent reports whether a peer has missed a heartbeat.
func (m *Machine) silent(p *peer) bool { return m.now-p.heard > m.t.k*3/2 }

// unsteady reports whether a peer that counts as alive is silent, or was until just now.
func (m *Machine) unsteady(p *peer) bool {
	return p.alive && (m.silent(p) || p.resumed > p.since && m.now < p.resumed+returnBeats*m.t.k)
}

// missedByOutage reports whether a member said last that it hears a node that counts as dead here, and was
// itself silent for a part of that deadtime. That part may have been an outage of this node.
func (m *Machine) missedByOutage(p, member *peer) bool {
	return member.alive && member.row&p.bit != 0 && (m.silent(member) || member.resumed > p.heard)
}

// mayBeDeaf reports whether a node that is heard here was a member less than a deadtime ago, and says that it
// hears another. A node that receives nothing for a short time goes on sending, so nobody finds it silent.
func (m *Machine) mayBeDeaf(p *peer) bool {
	return m.now < p.conf+m.deadtimeOf(p) && p.row&^p.bit != 0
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
