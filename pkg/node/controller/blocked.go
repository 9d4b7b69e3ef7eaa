package controller

import (
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// dismissBlocked lets the leaving members go that a completed graph has not, if only an ordering
// holds them: they stop the rest themselves. With "demote, then stop the address" and no node left
// to promote on, the policy engine blocks that stop until shutdown-escalation.
func (m *Machine) dismissBlocked(g *pengine.Graph) {
	for _, mem := range m.view.Members {
		if n := m.dc.nodes[mem.Name]; !n.leaving || n.attrs["shutdown"] == "" ||
			slices.ContainsFunc(g.Actions, func(a *pengine.GraphAction) bool { return a.Operation == "do_shutdown" && a.Node == mem.Name }) {
			continue
		}
		if m.anyStopMustWait() {
			return
		}
		m.news("tengine", "%s is leaving, and an ordering blocks the stop of what it still runs: it stops that by itself", mem.Name)
		m.send(mem.Name, &message{Kind: msgDoShutdown})
	}
}

// anyStopMustWait reports whether a stop may be blocked for a reason: something is unmanaged,
// has failed and may be active, or may still run on a lost node.
func (m *Machine) anyStopMustWait() bool {
	if m.rules == nil || m.rules.Maintenance || slices.ContainsFunc(m.view.Lost, m.mayStillRun) {
		return true
	}
	for _, n := range m.dc.nodes {
		if n.attrs["maintenance"] != "" {
			return true
		}
		for id, rsc := range n.hist.rsc {
			if mayBeActive(rsc) && (n.hist.hasFailed(id) || m.rules.Resources[cib.BaseID(id)].Unmanaged) {
				return true
			}
		}
	}
	return false
}
