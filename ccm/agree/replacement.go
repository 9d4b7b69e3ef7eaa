package agree

import "slices"

// A node that returns with its store has rebooted, so what it ran has ended. A machine with another
// store may be a replacement, and proves nothing about the former holder of its name (rule 33).

// reserver is an [App] that knows whether a node may run resources after its lease has expired.
type reserver interface {
	// Reserves is told by pair that the node would have a quorum of its own.
	Reserves(node string, pair bool) bool
}

// reserved reports whether the recorded store of a peer may still run resources.
func (m *Machine) reserved(p *peer) bool {
	app, ok := m.rep.app.(reserver)
	return ok && m.rep.meta.Voters[p.name].Disk != "" && app.Reserves(p.name, !m.meets())
}

// displaces reports whether a heartbeat comes from another store than a reserved one. A sender whose state
// is as new as this node's was admitted while this node was away, unless it is half of a pair and forms views alone.
func (m *Machine) displaces(p *peer, b *Beat) bool {
	return b != nil && b.Disk != m.rep.meta.Voters[p.name].Disk && (b.Stamped.Less(m.stamped) || !m.meets()) && m.reserved(p)
}

// replacementWaits reports whether such a machine is being heard.
func (m *Machine) replacementWaits(p *peer) bool {
	return slices.ContainsFunc(p.rivals, func(r *rival) bool { return m.hears(r) && !r.twin && m.displaces(p, r.beat) })
}
