package controller

import (
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm"
)

// restartRenamedMounts has the policy engine restart a file system that a probe has found while it is
// still active under a former name, as after a rename in maintenance. The stop of that name unmounts it,
// and would kill its dependants unless they have been stopped first.
func (m *Machine) restartRenamedMounts(root *cib.Element) *cib.Element {
	if on, err := cib.ParseBool(m.option("stop-orphan-resources")); m.rules == nil || err == nil && !on {
		return root
	}
	status := root.First("status")
	for _, node := range status.All("node_state") {
		history := node.First("lrm")
		all := history.First("lrm_resources")
		if marked := m.markRenamedMounts(all); marked != all {
			status = status.WithReplaced(node, node.WithReplaced(history, history.WithReplaced(all, marked)))
		}
	}
	if status == root.First("status") {
		return root
	}
	return root.WithReplaced(root.First("status"), status)
}

// markRenamedMounts makes those file systems in one node's history look as if their parameters had changed.
func (m *Machine) markRenamedMounts(all *cib.Element) *cib.Element {
	mounts := slices.DeleteFunc(all.All("lrm_resource"), func(rsc *cib.Element) bool {
		return lrm.UnmountDelay(rsc.Get("type")) == 0 || lastOp(rsc) == nil || !hasRun(rsc) || !mayBeActive(rsc)
	})
	for _, found := range mounts {
		probe := lastOp(found)
		if !m.removed(found.ID()) && !wasStarted(found) && slices.ContainsFunc(mounts, func(former *cib.Element) bool {
			return m.removed(former.ID()) && former.Get("type") == found.Get("type") && lastOp(former).Get("op-digest") == probe.Get("op-digest")
		}) {
			changed := probe.WithAttr("op-digest", "renamed").WithoutAttr("op-restart-digest").WithoutAttr("op-force-restart")
			all = all.WithReplaced(found, found.WithReplaced(probe, changed))
		}
	}
	return all
}
