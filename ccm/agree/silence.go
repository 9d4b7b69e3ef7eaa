package agree

import "slices"

// silent reports whether a peer has missed a heartbeat.
func (m *Machine) silent(p *peer) bool { return m.now-p.heard > m.t.k*3/2 }

// unsteady reports whether a peer that counts as alive is silent, or was until just now.
func (m *Machine) unsteady(p *peer) bool {
	return p.alive && (m.silent(p) || p.resumed > p.since && m.now < p.resumed+returnBeats*m.t.k)
}

// MayRejoin reports whether a node outside the view counts as alive, and may be kept out only by a short
// outage of its own or of a member. Two nodes miss each other for a deadtime if such outages overlap.
func (m *Machine) MayRejoin(name string) bool {
	p := m.peers[name]
	return p != nil && p.alive && !hasMember(m.instM, name) &&
		(m.unsteady(p) || slices.ContainsFunc(m.order, func(other *peer) bool { return hasMember(m.instM, other.name) && m.unsteady(other) }))
}
