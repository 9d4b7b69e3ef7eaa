package agree

import "slices"

// A node that returns with its store has rebooted, so what it ran has ended. A machine with another
// store may be a replacement, and proves nothing about the former holder of its name (rule 33).

// reserver is an [App] that knows whether a node may run resources after its lease has expired.
type reserver interface {
	// Reserves is told by pair that the node would have a quorum of its own.
	Reserves(node string, pair bool) bool
}

// displaces reports whether a heartbeat comes from a new store while the recorded one may still run resources.
// A sender whose state is as new as this node's has been admitted, perhaps while this node was away.
func (m *Machine) displaces(p *peer, b *Beat) bool {
	app, ok := m.rep.app.(reserver)
	if !ok || b == nil || !b.Stamped.Less(m.stamped) {
		return false
	}
	recorded := m.rep.meta.Voters[p.name].Disk
	return recorded != "" && b.Disk != recorded && app.Reserves(p.name, !m.meets())
}

// replacementWaits reports whether such a machine is being heard.
func (m *Machine) replacementWaits(p *peer) bool {
	return slices.ContainsFunc(p.rivals, func(r *rival) bool { return m.hears(r) && m.displaces(p, r.beat) })
}
