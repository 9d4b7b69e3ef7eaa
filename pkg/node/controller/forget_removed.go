package controller

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
)

// A cleanup counts only if the next probe sees nothing left. No DC probes a
// removed resource, which may be back under another name, so its node does, and keeps the history until then.

// cleanupProbeKey is the transition key of such a probe.
const cleanupProbeKey = "cleanup-probe"

// mayHandBack reports whether a removed resource may go on running after its cleanup: it has
// not failed to stop, or a configured one with its agent and parameters has taken it over.
func (m *Machine) mayHandBack(rsc *cib.Element) bool {
	return !slices.ContainsFunc(rsc.Children, failedStop) || m.takenOver(rsc)
}

func (m *Machine) takenOver(rsc *cib.Element) bool {
	for id, other := range m.hist.rsc {
		if !m.removed(id) && hasRun(other) && mayBeActive(other) &&
			other.Get("type") == rsc.Get("type") && lastOp(other).Get("op-digest") == lastOp(rsc).Get("op-digest") {
			return true
		}
	}
	return false
}

// mayHaveRemains includes a failed probe, by which a node also tells that it has lost sight of what it holds.
func mayHaveRemains(rsc *cib.Element) bool {
	return rsc != nil && rsc.Get("class") != "stonith" && mayBeActive(rsc) && lastOp(rsc).Get(neverRanAttribute) == ""
}

// probeRemoved begins the cleanup of those resources and their instances that need a probe first. It returns
// the names whose history can be erased at once, and the resources whose failures can.
func (m *Machine) probeRemoved(resources ...string) (names, cleared []string) {
	cleared = slices.Clone(resources)
	for _, name := range append(m.hist.instances(resources...), resources...) {
		rsc := m.hist.rsc[name]
		if m.rules == nil || !m.removed(name) || !mayHaveRemains(rsc) {
			names = append(names, name)
			continue
		}
		cleared = slices.DeleteFunc(cleared, func(r string) bool { return r == name || r == cib.BaseID(name) })
		m.do(Forget{name})
		m.do(Execute{lrmcore.Op{Resource: name, Class: rsc.Get("class"), Provider: rsc.Get("provider"), Type: rsc.Get("type"),
			Name: "monitor", Timeout: max(20*time.Second, m.lastTimeout(name, "stop")), TransitionKey: cleanupProbeKey, HandBack: m.mayHandBack(rsc)}, m.view.Instance})
	}
	return names, cleared
}

// endCleanup takes the result of that probe. What is merely unknown is left to the administrator, who has no other way out.
func (m *Machine) endCleanup(r *lrmcore.Result) {
	name := r.Op.Resource
	rsc := m.hist.rsc[name]
	// Without its history no DC would stop it, and a new name could find it without the ties to its users.
	stops, err := cib.ParseBool(m.option("stop-orphan-resources"))
	due := rsc != nil && !r.Op.Unmanaged && (stops || err != nil) && !m.takenOver(rsc)
	runs := (!r.Op.HandBack || due) && r.Status == lrmcore.Done &&
		slices.Contains([]int{lrmcore.OK, lrmcore.RunningPromoted, lrmcore.FailedPromoted, lrmcore.Degraded, lrmcore.DegradedPromoted}, r.RC)
	if mayHaveRemains(rsc) && (runs || r.Seen == lrmcore.Present || r.Status == lrmcore.Cancelled) {
		why := "the cleanup of " + name + " has no effect: " + cmp.Or(r.ExitReason, "it is not known to have ended; stop it by hand first")
		m.warn("crmd", "%s", why)
		// The changed record tells the status why, and a command that waits for the cleanup that it has ended.
		m.hist.set(rsc.WithChildren(mapElements(rsc.Children, func(op *cib.Element) *cib.Element {
			if !failedStop(op) && op != lastOp(rsc) {
				return op
			}
			return op.WithAttr("call-id", strconv.Itoa(max(r.CallID+m.callsBefore, int(number(op.Get("call-id")))))).WithAttr("exit-reason", why)
		})...))
		m.reportErased(name)
		return
	}
	m.eraseHistory(name)
	m.do(DropHistory{name})
	m.reportErased(name)
	m.reportCleared(name, "")
}
