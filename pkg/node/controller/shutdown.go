package controller

import (
	"slices"

	"github.com/quorate/quorate/pengine"
)

// delayShutdowns keeps a leaving member until the DC has dealt with what its history does not show.
// By itself that node could only stop a guest, not migrate it, and could not wait for one that is arriving.
func (m *Machine) delayShutdowns(g *pengine.Graph) {
	for _, shutdown := range g.Actions {
		if shutdown.Operation != "do_shutdown" {
			continue
		}
		later := Descendants(g, shutdown.ID)
		for _, a := range g.Actions {
			if a.Node == shutdown.Node && !later[a.ID] && (m.incomingAt(a) || m.probesForgotten(a)) {
				shutdown.Inputs = append(slices.Clone(shutdown.Inputs), a.ID)
			}
		}
	}
}

// probesForgotten reports whether an action is a probe that can begin at once, of a resource that was
// active on its node before a refresh or a restart of the daemon.
func (m *Machine) probesForgotten(a *pengine.GraphAction) bool {
	n := m.dc.byName(a.Node)
	return n != nil && IsProbe(a) && len(a.Inputs) == 0 && n.hist.rsc[a.Primitive.ID].Get(pengine.ForgottenAttribute) != ""
}

// RunsStop reports whether a stop that a DC has commanded has not ended on this node.
func (m *Machine) RunsStop() bool {
	for _, op := range m.flight {
		if op.Name == "stop" {
			return true
		}
	}
	return false
}
