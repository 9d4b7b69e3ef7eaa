package controller

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/pengine"
)

// The status keeps what a lost node was running until there is evidence of its release. That is
// for people: the policy engine plans without it, and the gate holds the starts back.

// mayBeActive reports whether the history of a resource on one node leaves open that it runs there.
func mayBeActive(rsc *cib.Element) bool {
	last := lastOp(rsc)
	if last.Get("operation") == "monitor" && last.Get("rc-code") != "0" && !slices.ContainsFunc(rsc.Children, showsActivity) {
		return last.Get("op-status") != "-1" && slices.Contains([]int64{lrm.ErrGeneric, lrm.ErrPerm}, number(last.Get("rc-code")))
	}
	if last.Get("operation") != "stop" || last.Get("rc-code") != "0" {
		return len(rsc.Children) > 0
	}
	return slices.ContainsFunc(rsc.Children, func(op *cib.Element) bool {
		return Gated(op.Get("operation")) && number(op.Get("call-id")) > number(last.Get("call-id"))
	})
}

// showsActivity reports whether an entry of a history shows that its resource has been active.
func showsActivity(op *cib.Element) bool {
	switch op.Get("operation") {
	case "monitor":
		return slices.Contains([]int64{lrm.OK, lrm.RunningPromoted, lrm.FailedPromoted, lrm.Degraded, lrm.DegradedPromoted}, number(op.Get("rc-code")))
	case "stop":
		return op.Get(neverRanAttribute) == ""
	}
	return true
}

// knownStatus is the newest status that this node has of all nodes, as a former DC or member.
func (m *Machine) knownStatus() map[string]*cib.Element {
	if m.lastStatus != nil {
		return m.lastStatus
	}
	return m.shownNodes()
}

// keepPending enters the starts and the like that have no result yet, because their node may
// be about to be lost.
func (m *Machine) keepPending() {
	if m.dc.engine == nil {
		return
	}
	for _, a := range m.dc.engine.Running() {
		_, sent := m.dc.deadline[a.ID]
		if n := m.dc.byName(a.Node); sent && n != nil && a.Primitive != nil && Gated(a.Operation) {
			op := m.commanded(a)
			n.hist.merge(pendingRecord(n.uname, &op, pendingCall))
			n.dirty()
		}
	}
}

// recallLost gives the lost nodes of a new view the histories that they had last.
func (m *Machine) recallLost() {
	status := m.knownStatus()
	for _, node := range m.view.Lost {
		n := m.dc.nodes[node]
		n.last = map[string]*cib.Element{}
		for _, rsc := range resourcesOf(status[node]) {
			if n.last[rsc.ID()] = rsc; mayBeActive(rsc) {
				n.unreleased = append(n.unreleased, rsc)
			}
		}
		n.unreleased = append(n.unreleased, m.heldWithoutHistory(n)...)
		n.dirty()
	}
}

// heldWithoutHistory stands in for the history of what only the terms of a lost node tell of: its
// start had no result yet, or this daemon has started since.
func (m *Machine) heldWithoutHistory(n *nodeStatus) (out []*cib.Element) {
	holds := maps.Clone(m.terms[n.uname].Holds)
	for _, rsc := range n.unreleased {
		delete(holds, configuredName(rsc.ID()))
	}
	if len(holds) == 0 || m.rules == nil {
		return nil
	}
	m.config.Path("configuration", "resources").Walk(func(e *cib.Element) bool {
		if e.Name == "primitive" && holds[e.ID()] > 0 {
			op := lrm.Op{Resource: e.ID(), Class: e.Get("class"), Provider: e.Get("provider"), Type: e.Get("type"), Name: "start"}
			if !m.rules.Resources[e.ID()].Exclusive(false) {
				op.Name = "promote"
			}
			out = append(out, record(n.uname, &lrm.Result{Op: op, CallID: 1}).WithAttr(assumedAttribute, "true"))
		}
		return true
	})
	return out
}

// assumedAttribute marks such a history. It does not show that the resource has ever run.
const assumedAttribute = "quorate-assumed"

// dropReleased removes from the status what lost nodes have provably released.
func (m *Machine) dropReleased() {
	for _, node := range m.view.Lost {
		n := m.dc.nodes[node]
		if n == nil || len(n.unreleased) == 0 || m.rules == nil {
			continue
		}
		down := m.isDown(node)
		if !down && (m.dc.gate.expired.IsZero() || m.view.Apart && m.rules.Fencing) {
			continue
		}
		t, before := m.Unproven(node), len(n.unreleased)
		n.unreleased = slices.DeleteFunc(slices.Clone(n.unreleased), func(rsc *cib.Element) bool {
			id := configuredName(rsc.ID())
			return t.Hold(id, m.rules.Resources[id].Address) == 0
		})
		if len(n.unreleased) < before {
			m.touched(n)
		}
	}
}

// isDown reports whether a lost node was fenced, was confirmed to be off or has left in order.
func (m *Machine) isDown(node string) bool {
	return m.fences.IsDown(node) || m.terms[node].Left && !m.view.Apart // half of a pair may have started alone since
}

// absentState is the state of a node outside the view, on a node that is not the DC. last is
// what a DC has said of it.
func (m *Machine) absentState(name string, last *cib.Element) *cib.Element {
	if m.view.Quorum && last.Get("in_ccm") == "false" {
		return last
	}
	s := newNodeStatus(name, last.ID())
	if s.leaving = m.isDown(name); !s.leaving {
		s.unreleased = slices.DeleteFunc(slices.Clone(resourcesOf(last)), func(rsc *cib.Element) bool { return !mayBeActive(rsc) })
	}
	return s.element()
}

// forPlanning returns a document without the histories of lost nodes.
func forPlanning(root *cib.Element) *cib.Element {
	status := root.First("status")
	if !slices.ContainsFunc(status.Children, func(e *cib.Element) bool { return e.Get(pengine.UnreleasedAttribute) != "" }) {
		return root
	}
	return root.WithReplaced(status, status.WithChildren(mapElements(status.Children, func(e *cib.Element) *cib.Element {
		if e.Get(pengine.UnreleasedAttribute) == "" {
			return e
		}
		var locks []*cib.Element
		for _, rsc := range resourcesOf(e) {
			if rsc.Get(lockAttribute) != "" {
				locks = append(locks, rsc.WithChildren())
			}
		}
		return withResources(e.WithoutAttr(pengine.UnreleasedAttribute), locks)
	})...))
}
