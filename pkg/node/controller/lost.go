package controller

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// The status keeps what a lost node was running until there is evidence of its release. That is
// for people: the policy engine plans without it, and the gate holds the starts back.

// mayBeActive reports whether the history of a resource on one node leaves open that it runs there.
func mayBeActive(rsc *cib.Element) bool {
	last := lastOp(rsc)
	if last.Get("operation") == "monitor" && last.Get("rc-code") != "0" && !slices.ContainsFunc(rsc.Children, showsActivity) {
		return last.Get("op-status") != "-1" && slices.Contains([]int64{lrmcore.ErrGeneric, lrmcore.ErrPerm}, number(last.Get("rc-code")))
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
		return slices.Contains([]int64{lrmcore.OK, lrmcore.RunningPromoted, lrmcore.FailedPromoted, lrmcore.Degraded, lrmcore.DegradedPromoted}, number(op.Get("rc-code")))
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

// showPendingAfter is how long a transition runs before the status shows its operations under way.
// Most end sooner, and would only double the updates of the status.
const showPendingAfter = time.Second

// showPending enters the changes of role that take a while: their service may have begun or ceased to work already.
func (m *Machine) showPending() {
	d := m.dc
	if d.engine == nil || m.now.Sub(d.scheduled) < showPendingAfter {
		return
	}
	for _, a := range d.engine.Running() {
		_, sent := d.deadline[a.ID]
		if n := d.byName(a.Node); sent && n != nil && a.Primitive != nil && slices.Contains([]string{"start", "promote", "demote", "stop"}, a.Operation) {
			if op := m.commanded(a); d.inFlight(a.Node, op.Resource, op.Key()) == "" {
				n.hist.merge(pendingRecord(n.uname, &op, pendingCall))
				m.touched(n)
			}
		}
	}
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
			n.last[rsc.ID()] = rsc
		}
		n.unreleased = unreleasedOf(status[node])
		if m.rules != nil {
			m.addHeld(n)
			m.addUntold(n, status)
		}
		n.dirty()
	}
}

// unreleasedOf returns what a node may still run, given its last state. That includes what was
// migrating to it, which no operation there has to show.
func unreleasedOf(state *cib.Element) []*cib.Element {
	out := slices.DeleteFunc(slices.Clone(resourcesOf(state)), func(rsc *cib.Element) bool { return !mayBeActive(rsc) && !isUnknown(rsc) })
	for _, nv := range state.Path("transient_attributes", "instance_attributes").All("nvpair") {
		id, incoming := strings.CutPrefix(nv.Get("name"), incomingPrefix)
		if incoming && !slices.ContainsFunc(out, func(rsc *cib.Element) bool { return rsc.ID() == id }) {
			class, rest, _ := strings.Cut(nv.Get("value"), ":")
			provider, typ, _ := strings.Cut(rest, ":")
			out = append(out, assumed(state.Get("uname"), lrmcore.Op{Resource: id, Class: class, Provider: provider, Type: typ, Name: "start"}))
		}
	}
	return out
}

// addHeld enters what only the terms of a lost node tell of: its start or promotion had no result
// yet, or this daemon has started since.
func (m *Machine) addHeld(n *nodeStatus) {
	if m.terms[n.uname].Assumed {
		n.addUnknown(m.terms[n.uname].Holds)
		return
	}
	holds := maps.Clone(m.terms[n.uname].Holds)
	n.unreleased = slices.DeleteFunc(n.unreleased, func(rsc *cib.Element) bool { return isUnknown(rsc) && holds[rsc.ID()] > 0 })
	for i, rsc := range n.unreleased {
		id := cib.BaseID(rsc.ID())
		if rule := m.rules.Resources[id]; holds[id] > 0 && rule.Exclusive(true) && !rule.Exclusive(false) {
			n.unreleased[i] = promoting(n.uname, rsc, false) // it has a hold in no other role
		}
		delete(holds, id)
	}
	if len(holds) == 0 {
		return
	}
	m.config.Path("configuration", "resources").Walk(func(e *cib.Element) bool {
		switch {
		case e.Name != "primitive" || holds[e.ID()] == 0:
		case m.rules.Resources[e.ID()].Numbered: // a hold does not tell which instances
			n.unreleased = append(n.unreleased, unknown(e.ID()))
		default:
			op := lrmcore.Op{Resource: e.ID(), Class: e.Get("class"), Provider: e.Get("provider"), Type: e.Get("type"), Name: "start"}
			if !m.rules.Resources[e.ID()].Exclusive(false) {
				op.Name = "promote"
			}
			n.unreleased = append(n.unreleased, assumed(n.uname, op))
		}
		return true
	})
}

// addUnknown enters the resources that have a hold and no entry, and reports whether there were any.
func (n *nodeStatus) addUnknown(holds map[string]time.Duration) bool {
	missing := maps.Clone(holds)
	for _, rsc := range n.unreleased {
		delete(missing, cib.BaseID(rsc.ID()))
	}
	for _, id := range slices.Sorted(maps.Keys(missing)) {
		n.unreleased = append(n.unreleased, unknown(id))
	}
	return len(missing) > 0
}

// addUntold enters what a lost node may have done without this node being told. Only a DC knows
// the operations under way, and a node that has just started or returned knows nothing recent.
func (m *Machine) addUntold(n *nodeStatus, status map[string]*cib.Element) {
	state, t := status[n.uname], m.terms[n.uname]
	outdated := state == nil || m.newcomer(m.cfg.Self)
	switch {
	case !outdated && (m.lastStatus != nil && !m.hearsay[n.uname] || state.Get("in_ccm") == "false"):
		return // this node was the DC, or an earlier one has dealt with the loss
	case m.isDown(n.uname):
		return
	case m.rules.Fencing && t.Serial == 0 && !m.view.Apart: // with fencing, a node publishes terms before its first start, but half of a pair tells nobody
		return
	}
	active, promoted := map[string]bool{}, map[string]bool{}
	if !outdated {
		for _, other := range status {
			for _, rsc := range resourcesOf(other) {
				if id := cib.BaseID(rsc.ID()); mayBeActive(rsc) {
					active[id], promoted[id] = true, promoted[id] || mayBePromoted(rsc)
				}
			}
		}
	}
	for i, rsc := range n.unreleased {
		id := cib.BaseID(rsc.ID())
		if active[id] = true; m.rules.Resources[id].Demote > 0 && !promoted[id] && !isUnknown(rsc) {
			n.unreleased[i] = promoting(n.uname, rsc, true)
		}
	}
	_, expired := m.view.ExpiredFor[n.uname]
	expired = expired && !(m.view.Apart && m.rules.Fencing)
	for _, id := range slices.Sorted(maps.Keys(m.rules.Resources)) {
		if !active[id] && (!expired || t.Hold(id, m.rules.Resources[id].Address) > 0) {
			n.unreleased = append(n.unreleased, unknown(id))
		}
	}
}

// addRenamed enters the removed resources that a lost node holds, and those that may be the same under a new name.
func (m *Machine) addRenamed(n *nodeStatus, t exclusion.Terms) {
	listed, before := map[string]bool{}, len(n.unreleased)
	for _, rsc := range n.unreleased {
		listed[cib.BaseID(rsc.ID())] = true
	}
	for _, id := range slices.Sorted(maps.Keys(t.Holds)) {
		if !listed[id] && m.removed(id) { // its history was lost with an earlier DC
			n.unreleased = append(n.unreleased, unknown(id))
		}
	}
	var edits []exclusion.Edit
	for _, rsc := range n.unreleased {
		if m.removed(rsc.ID()) {
			edit, _ := m.editOf(cib.BaseID(rsc.ID()), rsc)
			edits = append(edits, edit)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(m.rules.Resources)) {
		if !listed[id] && !m.removed(id) && slices.ContainsFunc(edits, func(e exclusion.Edit) bool { return m.follows(id, e) }) {
			n.unreleased = append(n.unreleased, unknown(id))
		}
	}
	if len(n.unreleased) > before {
		m.touched(n)
	}
}

// unknown returns an entry for which [isUnknown] is true.
func unknown(id string) *cib.Element {
	return cib.New("lrm_resource", "id", id, pengine.UnreleasedAttribute, "true")
}

// isUnknown reports whether an entry only says that its node may or may not run the resource.
func isUnknown(rsc *cib.Element) bool { return rsc.Get(pengine.UnreleasedAttribute) != "" }

// mayBePromoted reports whether a history ends in the promoted role, or on the way to it.
func mayBePromoted(rsc *cib.Element) bool {
	last := lastOp(rsc)
	return last.Get("operation") == "promote" ||
		slices.Contains([]int64{lrmcore.RunningPromoted, lrmcore.FailedPromoted, lrmcore.DegradedPromoted}, number(last.Get("rc-code"))) ||
		slices.ContainsFunc(rsc.Children, func(op *cib.Element) bool { return op.Get("operation") == "promote" && op.Get("op-status") == "-1" })
}

// promoting returns a history with a pending promotion, unless it shows that role already.
// A guess lasts until [Machine.dropGuesses] finds it wrong.
func promoting(node string, rsc *cib.Element, guess bool) *cib.Element {
	if mayBePromoted(rsc) {
		return rsc
	}
	op := pendingRecord(node, &lrmcore.Op{Resource: rsc.ID(), Name: "promote"}, pendingCall).Children[0]
	if guess {
		op = op.WithAttr(assumedAttribute, "true")
	}
	return rsc.WithChild(op)
}

// dropGuesses takes back the guess that a lost node has the primary where a member turns out to have it.
func (m *Machine) dropGuesses(n *nodeStatus) {
	for i, rsc := range n.unreleased {
		at := slices.IndexFunc(rsc.Children, func(op *cib.Element) bool { return op.Get(assumedAttribute) != "" })
		if at >= 0 && m.hasPrimary(rsc.ID()) {
			n.unreleased[i] = rsc.WithReplaced(rsc.Children[at], nil)
			m.touched(n)
		}
	}
}

// assumed stands in for the history of a resource that a lost node may have activated.
func assumed(node string, op lrmcore.Op) *cib.Element {
	return record(node, &lrmcore.Result{Op: op, CallID: 1}).WithAttr(assumedAttribute, "true")
}

// assumedAttribute marks such a history. It does not show that the resource has ever run.
const assumedAttribute = "quorate-assumed"

// dropReleased removes from the status what lost nodes have provably released, and follows renames of the rest.
func (m *Machine) dropReleased() {
	for _, node := range m.view.Lost {
		n := m.dc.nodes[node]
		if n == nil || m.rules == nil {
			continue
		}
		t := m.Unproven(node)
		if t.Assumed && n.addUnknown(t.Holds) { // they come with the first configuration, which follows the first view
			m.touched(n)
		}
		// The terms of one half of a pair need not list what waits for its fencing.
		renamed := slices.ContainsFunc(slices.Collect(maps.Keys(t.Holds)), m.removed) || m.view.Apart && m.rules.Fencing && !m.isDown(node) && slices.ContainsFunc(n.unreleased, func(rsc *cib.Element) bool { return m.removed(rsc.ID()) })
		if renamed {
			m.addRenamed(n, t)
		}
		if len(n.unreleased) == 0 {
			continue
		}
		m.dropGuesses(n)
		down := m.isDown(node)
		if !down && (m.dc.gate.expired.IsZero() || m.view.Apart && m.rules.Fencing) {
			continue
		}
		before := len(n.unreleased)
		n.unreleased = slices.DeleteFunc(slices.Clone(n.unreleased), func(rsc *cib.Element) bool {
			id := cib.BaseID(rsc.ID())
			return t.Hold(id, m.rules.Resources[id].Address) == 0 && !(renamed && isUnknown(rsc))
		})
		if len(n.unreleased) < before {
			m.touched(n)
		}
	}
}

// isDown reports whether a lost node was fenced, was confirmed to be off or has left in order.
func (m *Machine) isDown(node string) bool {
	// The other half of a pair may have started alone since. A node without a vote is not that half.
	half := m.view.Apart && (m.view.Has(node) || slices.Contains(m.view.Lost, node))
	return m.fences.IsDown(node) || m.terms[node].Left && !half
}

// absentState is the state of a node outside the view, on a node that is not the DC. last is
// what a DC has said of it.
func (m *Machine) absentState(name string, last *cib.Element) *cib.Element {
	if m.view.Quorum && last.Get("in_ccm") == "false" {
		return last
	}
	s := newNodeStatus(name, last.ID())
	if s.leaving = m.isDown(name); !s.leaving {
		s.unreleased = unreleasedOf(last)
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
		return withResources(e.WithoutAttr(pengine.UnreleasedAttribute), locksOf(e))
	})...))
}
