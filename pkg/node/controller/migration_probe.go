package controller

import (
	"slices"
	"strconv"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pengine"
)

// If the target of a migration reboots and its source is lost, no member may know of the migration, and the
// guest can still arrive after the target's probe. So a probe proves nothing until the source is released.

// lacksLostHistory reports whether a lost node may run a resource, and this DC does not know what it did with it last.
func (m *Machine) lacksLostHistory(resource string) bool {
	return slices.ContainsFunc(m.view.Lost, func(node string) bool {
		return slices.ContainsFunc(m.dc.nodes[node].unreleased, func(rsc *cib.Element) bool {
			return cib.BaseID(rsc.ID()) == cib.BaseID(resource) && (m.newcomer(m.cfg.Self) || isUnknown(rsc) || rsc.Get(assumedAttribute) != "")
		})
	})
}

// probeBeforeGuests has the start of such a guest preceded by a new probe on the other members where only a probe
// has said that it is not running. It notes the starts by the IDs of those probes. No other start gets them,
// because a probe that fails can have its node fenced.
func (m *Machine) probeBeforeGuests(g *pengine.Graph) {
	d, starts := m.dc, map[int]*pengine.GraphAction{}
	d.mayArrive = slices.DeleteFunc(d.mayArrive, func(id string) bool {
		return slices.ContainsFunc(m.view.Members, func(mem ccm.Member) bool {
			rsc := d.nodes[mem.Name].hist.rsc[id]
			return rsc != nil && mayBeActive(rsc)
		})
	})
	for _, start := range slices.Clone(g.Actions) {
		if start.Kind != pengine.RscOp || start.Operation != "start" || start.Primitive == nil {
			continue
		}
		if rule := m.rules.Resources[start.Primitive.ID]; !rule.Migrates || rule.Shared {
			continue
		}
		id, inputs := start.Primitive.ID, start.Inputs
		if !slices.Contains(d.mayArrive, id) {
			if !m.lacksLostHistory(id) {
				continue
			}
			d.mayArrive = append(d.mayArrive, id)
		}
		for _, mem := range m.view.Members {
			n := d.nodes[mem.Name]
			probed, first := onlyProbed(n.hist.rsc[id]), findAction(g, "monitor", id, n.uname)
			probesEarly := first != nil && IsProbe(first)
			if n.uname == start.Node || n.attrs[incomingPrefix+id] != "" || n.leaving || !probed && !probesEarly {
				continue
			}
			probe := &pengine.GraphAction{ID: NextID(g), Kind: pengine.RscOp, Operation: "monitor", Key: lrmcore.OpKey(id, "monitor", 0), TargetRC: lrmcore.NotRunning,
				Node: n.uname, NodeID: n.id, Primitive: start.Primitive, Inputs: slices.Clone(inputs), Cause: "a migration may have brought it here",
				Params: append(agentParams(start), pengine.Param{Name: "CRM_meta_timeout", Value: strconv.FormatInt(timeout(start).Milliseconds(), 10)})}
			if probesEarly {
				probe.Inputs = append(probe.Inputs, first.ID)
			}
			g.Actions, start.Inputs, starts[probe.ID] = append(g.Actions, probe), append(slices.Clone(start.Inputs), probe.ID), start
		}
	}
	d.lateProbes = starts
}
