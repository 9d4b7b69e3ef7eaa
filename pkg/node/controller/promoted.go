package controller

import (
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
)

// noteRole follows which resources may be promoted on this node, and keeps that in the
// history when a stop or a probe fails. The failure replaces the promotion there, so the policy
// engine would take the instance for unpromoted and promote a second one.
func (m *Machine) noteRole(r *lrmcore.Result) {
	resource, done := r.Op.Resource, r.Status == lrmcore.Done
	is := func(name string, codes ...int) bool { return done && r.Op.Name == name && slices.Contains(codes, r.RC) }
	entry := resource + "_promote_0"
	switch {
	case r.Op.Name == "promote", is("monitor", lrmcore.RunningPromoted, lrmcore.DegradedPromoted):
		m.promoted[resource] = true
	case is("monitor", lrmcore.FailedPromoted):
		if _, known := m.promoted[resource]; !known {
			m.promoted[resource] = false
		}
	case is("stop", lrmcore.OK), is("demote", lrmcore.OK, lrmcore.NotRunning), is("monitor", lrmcore.OK, lrmcore.Degraded, lrmcore.NotRunning):
		delete(m.promoted, resource)
		m.hist.cancel(resource, entry)
	case r.Op.Name == "stop", r.Op.Name == "monitor" && r.Op.Interval == 0:
		working, may := m.promoted[resource]
		if !may {
			return
		}
		promotion := lrmcore.Result{Op: r.Op, CallID: r.CallID - 1, Status: lrmcore.Done, LastRCChange: r.LastRCChange}
		promotion.Op.Name, promotion.Op.TransitionKey = "promote", ownKey
		e := record(m.cfg.Self, &promotion)
		op := e.Children[0].WithAttr("id", entry)
		if !working {
			op = op.WithAttr(crashedAttribute, "true")
		}
		m.hist.merge(e.WithChildren(op))
	}
}

// InheritsPromoted tells that an earlier daemon has left a resource that may be promoted.
func (m *Machine) InheritsPromoted(resource string) { m.promoted[resource] = true }

// crashedAttribute marks the promotion of an instance that was only ever found failed in that
// role, as a former primary is when its node returns from a crash.
const crashedAttribute = "quorate-crashed"

// sparePrimaries returns a document in which such an instance does not count as promoted while
// another one works in that role. Demoting that one would be an outage and stop no writer. If
// it fails, the mark counts again and no third one is promoted.
func (m *Machine) sparePrimaries(root *cib.Element) *cib.Element {
	status := root.First("status")
	states := mapElements(status.Children, func(state *cib.Element) *cib.Element {
		list := resourcesOf(state)
		for i, rsc := range list {
			at := slices.IndexFunc(rsc.Children, func(op *cib.Element) bool {
				return op.Get("operation") == "promote" && op.Get(crashedAttribute) != ""
			})
			if at >= 0 && m.hasPrimary(rsc.ID()) {
				list = slices.Clone(list)
				list[i] = rsc.WithReplaced(rsc.Children[at], nil)
				state = withResources(state, list)
			}
		}
		return state
	})
	if slices.Equal(states, status.Children) {
		return root
	}
	return root.WithReplaced(status, status.WithChildren(states...))
}

// hasPrimary reports whether a resource is promoted on a member and has not failed since.
func (m *Machine) hasPrimary(resource string) bool {
	for _, n := range m.dc.nodes {
		rsc := n.hist.rsc[resource]
		if rsc == nil {
			continue
		}
		last, failure := lastOp(rsc), n.hist.failure(resource)
		if leavesPromoted(last) && (failure == nil || number(failure.Get("call-id")) <= number(last.Get("call-id"))) {
			return true
		}
	}
	return false
}

// leavesPromoted tells the last operation of a primary.
func leavesPromoted(last *cib.Element) bool {
	return last.Get("operation") == "promote" && last.Get("rc-code") == "0" || last.Get("operation") == "monitor" && number(last.Get("rc-code")) == lrmcore.RunningPromoted
}
