package controller

import (
	"maps"
	"slices"
	"strconv"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pengine"
)

// A target that reboots forgets the announcement of a migration, and a transfer that connects late or
// retries may still reach it. So it is told again before anything else is decided.

// maxRenewals keeps a target that refuses the announcement from holding up all other work.
const maxRenewals = 5

// onlyAnnouncements returns a graph of such announcements in place of another, or nil if none is due.
func (m *Machine) onlyAnnouncements(instead *pengine.Graph) *pengine.Graph {
	g := &pengine.Graph{TransitionID: instead.TransitionID, Params: instead.Params}
	renew := func(source string, rsc *cib.Element) {
		op, id := unfinishedMigration(rsc), rsc.ID()
		if op == nil {
			return
		}
		target := m.dc.byName(op.Get("migrate_target"))
		if target == nil || !m.view.Has(target.uname) || target.attrs[incomingPrefix+id] != "" || m.dc.renewals[historyAt{target.uname, id}] >= maxRenewals {
			return
		}
		// A target with more history than a probe has not forgotten: the guest has arrived, or was stopped there.
		if underWay := op.Get("op-status") == "-1" && m.view.Has(source); !underWay && target.hist.rsc[id] != nil && !onlyProbed(target.hist.rsc[id]) {
			return
		}
		if a := announcement(instead, id, source, target); a != nil {
			m.dc.renewals[historyAt{target.uname, id}]++
			a.ID = NextID(g)
			g.Actions = append(g.Actions, a)
		}
	}
	for _, source := range m.view.Members {
		hist := m.dc.nodes[source.Name].hist
		for _, id := range slices.Sorted(maps.Keys(hist.rsc)) {
			renew(source.Name, hist.rsc[id])
		}
	}
	for _, source := range m.view.Lost {
		for _, rsc := range m.dc.nodes[source].unreleased {
			renew(source, rsc)
		}
	}
	if len(g.Actions) == 0 {
		return nil
	}
	return g
}

// unfinishedMigration returns the migrate_to in a history whose transfer may still go on, or nil. A hypervisor
// may continue after its agent has failed, until the guest is stopped on the source.
func unfinishedMigration(rsc *cib.Element) *cib.Element {
	var failed *cib.Element
	for _, op := range rsc.Children {
		switch {
		case op.Get("operation") != "migrate_to":
		case op.Get("op-status") == "-1":
			return op
		case op.Get("rc-code") != "0":
			failed = op
		}
	}
	if failed == nil || !mayBeActive(rsc) {
		return nil
	}
	if last := lastOp(rsc); last.Get("operation") != "stop" && number(last.Get("call-id")) > number(failed.Get("call-id")) {
		return nil // the guest has been started again since
	}
	return failed
}

// onlyProbed reports whether a history ends with a probe that has found nothing.
func onlyProbed(rsc *cib.Element) bool {
	return rsc != nil && !mayBeActive(rsc) && lastOp(rsc).Get("operation") == "monitor"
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
	return &pengine.GraphAction{Kind: pengine.RscOp, Operation: lrmcore.Incoming, Key: lrmcore.OpKey(resource, lrmcore.Incoming, 0), Node: target.uname, NodeID: target.id, Primitive: model.Primitive,
		Params: append(agentParams(model), pengine.Param{Name: "CRM_meta_timeout", Value: strconv.FormatInt(longest, 10)},
			pengine.Param{Name: "CRM_meta_migrate_source", Value: source}, pengine.Param{Name: "CRM_meta_migrate_target", Value: target.uname})}
}
