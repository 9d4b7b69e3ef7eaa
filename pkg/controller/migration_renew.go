package controller

import (
	"maps"
	"slices"
	"strconv"

	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/pengine"
)

// A target that reboots forgets the announcement of a migration, and a transfer that connects late or
// retries may still reach it. So it is told again before anything else is decided.

// onlyAnnouncements returns a graph of such announcements in place of another, or nil if none is due.
func (m *Machine) onlyAnnouncements(instead *pengine.Graph) *pengine.Graph {
	g := &pengine.Graph{TransitionID: instead.TransitionID, Params: instead.Params}
	for _, source := range m.view.Members {
		hist := m.dc.nodes[source.Name].hist
		for _, id := range slices.Sorted(maps.Keys(hist.rsc)) {
			for _, op := range hist.rsc[id].Children {
				if op.Get("op-status") != "-1" || op.Get("operation") != "migrate_to" {
					continue
				}
				target := m.dc.byName(op.Get("migrate_target"))
				if target == nil || !target.expects || !m.view.Has(target.uname) || target.attrs[incomingPrefix+id] != "" || slices.Contains(m.dc.expecting, historyAt{target.uname, id}) {
					continue
				}
				if a := announcement(instead, id, source.Name, target); a != nil {
					a.ID = nextID(g)
					g.Actions = append(g.Actions, a)
				}
			}
		}
	}
	if len(g.Actions) == 0 {
		return nil
	}
	return g
}

// announcement takes agent and parameters from the actions of a graph on the resource, best from one on the
// target, and the longest of their timeouts. It returns nil if there are none.
func announcement(g *pengine.Graph, resource, source string, target *nodeStatus) *pengine.GraphAction {
	var model *pengine.GraphAction
	var longest int64
	for _, a := range g.Actions {
		if a.Kind == pengine.RscOp && a.Primitive != nil && a.Primitive.ID == resource {
			if longest = max(longest, timeout(a).Milliseconds()); model == nil || a.Node == target.uname {
				model = a
			}
		}
	}
	if model == nil {
		return nil
	}
	return &pengine.GraphAction{Kind: pengine.RscOp, Operation: lrm.Incoming, Key: lrm.OpKey(resource, lrm.Incoming, 0), Node: target.uname, NodeID: target.id, Primitive: model.Primitive,
		Params: append(agentParams(model), pengine.Param{Name: "CRM_meta_timeout", Value: strconv.FormatInt(longest, 10)},
			pengine.Param{Name: "CRM_meta_migrate_source", Value: source}, pengine.Param{Name: "CRM_meta_migrate_target", Value: target.uname})}
}
