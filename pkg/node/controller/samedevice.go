package controller

import (
	"github.com/quorate/quorate/pengine"
)

// Several file systems may be on one device, as subvolumes are. Only the last stop on a node shows
// that the device is free, so none of them starts elsewhere before it, ordered or not.

// neighbours returns the file systems on the device of one that an action starts.
func (m *Machine) neighbours(a *pengine.GraphAction) []string {
	if m.rules == nil || len(m.rules.SameDevice) == 0 || !m.exclusiveStart(a) {
		return nil
	}
	return m.rules.SameDevice[a.Primitive.ID]
}

func (m *Machine) afterUnmounts(g *pengine.Graph) { AfterUnmounts(g, m.neighbours) }

// stuckNeighbour returns another member on which the stop of a neighbour has failed, or "".
func (m *Machine) stuckNeighbour(a *pengine.GraphAction) string {
	for _, id := range m.neighbours(a) {
		for _, mem := range m.view.Members {
			if rsc := m.dc.nodes[mem.Name].hist.rsc[id]; mem.Name != a.Node && rsc != nil && failedStop(lastOp(rsc)) {
				return mem.Name
			}
		}
	}
	return ""
}
