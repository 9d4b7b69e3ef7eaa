package controller

import (
	"slices"

	"github.com/quorate/quorate/cib"
)

// freeID gives a member that the configuration lacks an id that no other node has. An
// imported configuration may use the member's id for another name.
func (m *Machine) freeID(n *nodeStatus) {
	configured := m.config.Path("configuration", "nodes").All("node")
	taken := func() bool {
		for _, other := range m.dc.nodes {
			if other != n && other.id == n.id {
				return true
			}
		}
		return slices.ContainsFunc(configured, func(e *cib.Element) bool { return e.ID() == n.id && e.Get("uname") != n.uname })
	}
	old := n.id
	for taken() {
		n.id += "-" + idPart(n.uname)
	}
	if n.id != old {
		m.warn("cib", "the node id %s of member %s belongs to another node now: %s gets the id %s", old, n.uname, n.uname, n.id)
		m.touched(n)
	}
}
