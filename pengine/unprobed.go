package pengine

import "slices"

// startsBesideUnknown reports whether an action starts a stopped resource next to an unmanaged one that it needs and whose probe
// has failed there. That one counts as active, but may never have run and is not recovered, so a service could start without its disk.
func (s *scheduler) startsBesideUnknown(a *action) bool {
	if !s.opts.LocalOnly || a.task != tStart || len(a.rsc.running) > 0 {
		return false
	}
	for r := a.rsc; r != nil; r = r.parent {
		for _, c := range r.thisWith {
			if c.score >= Infinity && c.dependentRole != rolePromoted && s.onlyFailedProbe(c.primary, a.node) {
				return true
			}
		}
	}
	return false
}

// onlyFailedProbe reports whether a resource, or a part of it, is unmanaged and its last result on a node is a failed probe,
// or a failed monitor that has followed one.
func (s *scheduler) onlyFailedProbe(r *resource, n *node) bool {
	if !r.isPrimitive() {
		return slices.ContainsFunc(r.children, func(c *resource) bool { return s.onlyFailedProbe(c, n) })
	}
	if r.is(rManaged) || !r.is(rFailed) || !slices.Contains(r.running, n) {
		return false
	}
	runs := func(h *opEntry) bool {
		return h.task != tStop && slices.Contains([]int{rcOK, rcRunningPromoted, rcDegraded, rcDegradedPromoted}, h.rc)
	}
	var last *opEntry
	seenRunning := false
	for _, op := range s.historyOf(n, r.historyID()).All("lrm_rsc_op") {
		if h := readOp(op); h.status != stPending {
			if seenRunning = seenRunning || runs(h); last == nil || h.callID > last.callID {
				last = h
			}
		}
	}
	return last != nil && !runs(last) && (last.probe() || last.task == tMonitor && !seenRunning)
}
