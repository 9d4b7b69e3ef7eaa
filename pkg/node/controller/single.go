package controller

import (
	"slices"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
)

// A single service that is made promotable while it runs goes on writing, but the policy engine
// takes it for an unpromoted instance. Its role is unknown until it has stopped or its agent tells.

// singleAttribute marks the last operation of a resource that was started or found as a single service.
const singleAttribute = "quorate-single"

// markSingle returns the record of a result with that mark, where it applies.
func (m *Machine) markSingle(r *lrmcore.Result, record *cib.Element) *cib.Element {
	o, last := &r.Op, lastOp(record)
	if last == nil || o.Class != "ocf" || agents.IsAddress(o.Class, o.Provider, o.Type) || !mayBeActive(record) {
		return record
	}
	single := false
	switch old := m.hist.rsc[o.Resource]; {
	case o.Params["CRM_meta_promoted_max"] == "" && (o.Name == "start" || o.Name == "monitor"):
		single = number(o.Params["CRM_meta_clone_max"]) <= 1
	case old != nil:
		tells := r.Status == lrmcore.Done && slices.Contains([]string{"start", "monitor", "promote", "demote"}, o.Name) &&
			slices.Contains([]int{lrmcore.OK, lrmcore.RunningPromoted, lrmcore.Degraded, lrmcore.DegradedPromoted}, r.RC)
		single = !tells && lastOp(old).Get(singleAttribute) != ""
	}
	if !single {
		return record
	}
	return record.WithReplaced(last, last.WithAttr(singleAttribute, "true"))
}

// roleUnknown reports whether a history has the mark although its resource is promotable now.
func (m *Machine) roleUnknown(rsc *cib.Element) bool {
	return m.rules.Resources[cib.BaseID(rsc.ID())].Demote > 0 && lastOp(rsc).Get(singleAttribute) != ""
}

// askForRoles returns a document without such histories, so that the policy engine probes. Those
// with a failure or other parameters stay, because it is going to stop their resource.
func (m *Machine) askForRoles(root *cib.Element) *cib.Element {
	if m.rules == nil {
		return root
	}
	status := root.First("status")
	states := mapElements(status.Children, func(state *cib.Element) *cib.Element {
		n := m.dc.byName(state.Get("uname"))
		ask := func(rsc *cib.Element) bool {
			return m.roleUnknown(rsc) && !n.hist.hasFailed(rsc.ID()) && lastOp(rsc).Get("op-digest") == m.rules.Digests[rsc.ID()]
		}
		if list := resourcesOf(state); n != nil && slices.ContainsFunc(list, ask) {
			return withResources(state, slices.DeleteFunc(slices.Clone(list), ask))
		}
		return state
	})
	if slices.Equal(states, status.Children) {
		return root
	}
	return root.WithReplaced(status, status.WithChildren(states...))
}
