package pengine

import (
	"slices"

	"github.com/quorate/quorate/cib"
)

// After a restart of the daemon or a refresh, a probe is all that a node's history says of a running resource.

// foundRunning tells the entry of a probe by Quorate that has found its resource working.
func foundRunning(op *cib.Element) bool {
	return op.Get("crm-debug-origin") == "quorate" && op.Get("operation") == tMonitor && op.Get("interval") == "0" && op.Get("op-status") == "0" &&
		slices.Contains([]int64{rcOK, rcRunningPromoted, rcDegraded, rcDegradedPromoted}, parseInt(op.Get("rc-code")))
}

// foundAgain reports whether such a probe is the last result on a node. It stands for the migrate_from that was erased.
func (s *scheduler) foundAgain(r *resource, n *node) bool {
	return slices.ContainsFunc(s.historyOf(n, r.id).All("lrm_rsc_op"), func(op *cib.Element) bool { return op.ID() == r.id+"_last_0" && foundRunning(op) })
}

// foundGone reports whether a probe by Quorate has not found a guest on the source after its migrate_to. No stop is
// planned there, so nothing else would ever end that migration.
func (s *scheduler) foundGone(r *resource, source *node, to *opEntry) bool {
	probe := s.findHistoryOp(r.id, tMonitor, source, "", rcNotRunning)
	return probe != nil && probe.xml.Get("crm-debug-origin") == "quorate" && probe.xml.Get("interval") == "0" && newerOp(probe, to, true) > 0
}

// ranAsConfigured reports whether an entry has the present parameters of an operation that makes a resource
// active. Our executor gives those to a probe or demotion, with that operation's own instance attributes.
func (s *scheduler) ranAsConfigured(r *resource, n *node, h *opEntry) bool {
	return slices.ContainsFunc([]string{tStart, tPromote, tMigrateFrom}, func(task string) bool {
		return paramDigest(s.digestParams(r, n, task, 0)) == h.xml.Get("op-digest")
	})
}

// failedInMaintenance reports whether Quorate has recorded the failure of a resource in maintenance. Its
// recovery would not be carried out, but would restart its dependants in every transition, as under Pacemaker.
func (s *scheduler) failedInMaintenance(r *resource, n *node) bool {
	return r.is(rFailed) && !r.is(rManaged) && !r.is(rBlocked) && n != nil &&
		slices.ContainsFunc(s.historyOf(n, r.historyID()).All("lrm_rsc_op"), func(op *cib.Element) bool { return op.Get("crm-debug-origin") == "quorate" })
}
