package controller

import (
	"slices"

	"github.com/quorate/quorate/lrm"
)

// noteRole follows which resources may be promoted on this node, and keeps that in the
// history when a stop fails. The failed stop replaces the promotion there, so the policy
// engine would take the instance for unpromoted and promote a second one.
func (m *Machine) noteRole(r *lrm.Result) {
	resource, done := r.Op.Resource, r.Status == lrm.Done
	is := func(name string, codes ...int) bool { return done && r.Op.Name == name && slices.Contains(codes, r.RC) }
	entry := resource + "_promote_0"
	switch {
	case r.Op.Name == "promote", is("monitor", lrm.RunningPromoted, lrm.FailedPromoted, lrm.DegradedPromoted):
		m.promoted[resource] = true
	case is("stop", lrm.OK), is("demote", lrm.OK, lrm.NotRunning), is("monitor", lrm.OK, lrm.Degraded, lrm.NotRunning):
		delete(m.promoted, resource)
		m.hist.cancel(resource, entry)
	case r.Op.Name == "stop" && m.promoted[resource]:
		promotion := lrm.Result{Op: r.Op, CallID: r.CallID - 1, Status: lrm.Done, LastRCChange: r.LastRCChange}
		promotion.Op.Name, promotion.Op.TransitionKey = "promote", ownKey
		e := record(m.cfg.Self, &promotion)
		m.hist.merge(e.WithChildren(e.Children[0].WithAttr("id", entry)))
	}
}
