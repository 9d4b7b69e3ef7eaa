package controller

import (
	"slices"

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

// afterUnmounts orders the start of a file system after the stops of its neighbours on other nodes.
func (m *Machine) afterUnmounts(g *pengine.Graph) {
	for _, start := range g.Actions {
		for _, id := range m.neighbours(start) {
			for _, stop := range g.Actions {
				if stop.Operation == "stop" && stop.Primitive != nil && stop.Primitive.ID == id && stop.Node != start.Node && !ancestors(g, []int{stop.ID})[start.ID] {
					start.Inputs = append(slices.Clone(start.Inputs), stop.ID)
				}
			}
		}
	}
}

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
