package controller

import (
	"slices"
	"strconv"

	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/pengine"
)

// If the target of a migration reboots and its source is lost, no member may know of the migration, and the
// guest can still arrive after the target's probe. So a probe proves nothing until the source is released.

// probeBeforeGuests has each start of a guest that can migrate live preceded by a new probe on the other members
// where only a probe has said that it is not running. It returns the starts by the IDs of those probes.
func (m *Machine) probeBeforeGuests(g *pengine.Graph) map[int]*pengine.GraphAction {
	starts := map[int]*pengine.GraphAction{}
	for _, start := range slices.Clone(g.Actions) {
		if start.Kind != pengine.RscOp || start.Operation != "start" || start.Primitive == nil {
			continue
		}
		if rule := m.rules.Resources[start.Primitive.ID]; !rule.Migrates || rule.Shared {
			continue
		}
		id, inputs := start.Primitive.ID, start.Inputs
		for _, mem := range m.view.Members {
			n := m.dc.nodes[mem.Name]
			rsc, first := n.hist.rsc[id], findAction(g, "monitor", id, n.uname)
			probed := rsc != nil && !mayBeActive(rsc) && lastOp(rsc).Get("operation") == "monitor"
			probesEarly := first != nil && isProbe(first) && len(m.view.Lost) > 0
			if n.uname == start.Node || n.attrs[incomingPrefix+id] != "" || n.leaving || !probed && !probesEarly {
				continue
			}
			probe := &pengine.GraphAction{ID: nextID(g), Kind: pengine.RscOp, Operation: "monitor", Key: lrm.OpKey(id, "monitor", 0), TargetRC: lrm.NotRunning,
				Node: n.uname, NodeID: n.id, Primitive: start.Primitive, Inputs: slices.Clone(inputs), Cause: "a migration may have brought it here",
				Params: append(agentParams(start), pengine.Param{Name: "CRM_meta_timeout", Value: strconv.FormatInt(timeout(start).Milliseconds(), 10)})}
			if probesEarly {
				probe.Inputs = append(probe.Inputs, first.ID)
			}
			g.Actions, start.Inputs, starts[probe.ID] = append(g.Actions, probe), append(slices.Clone(start.Inputs), probe.ID), start
		}
	}
	return starts
}
