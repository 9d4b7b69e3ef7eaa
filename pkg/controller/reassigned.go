package controller

import (
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/internal/exclusion"
)

// A resource whose parameters or agent have changed keeps its former address, disk or unit until it has
// stopped, and that may be another resource's by now. Histories hold only digests of
// parameters, so whatever could have been given them waits.

func agentIn(rsc *cib.Element) exclusion.Agent {
	return exclusion.Agent{Class: rsc.Get("class"), Provider: rsc.Get("provider"), Type: rsc.Get("type")}
}

func agentFor(a *pengine.GraphAction) exclusion.Agent {
	return exclusion.Agent{Class: a.Primitive.Class, Provider: a.Primitive.Provider, Type: a.Primitive.Type}
}

// outdated reports whether a resource may be active with another agent, or with other parameters than those of a digest.
func outdated(rsc *cib.Element, agent exclusion.Agent, digest string) bool {
	if !hasRun(rsc) || !mayBeActive(rsc) {
		return false
	}
	if agent.Type != "" && agent != agentIn(rsc) {
		return true
	}
	was := lastOp(rsc).Get("op-digest")
	if op := lastResult(rsc); op != nil && showsActivity(op) && op.Get("operation") != "stop" {
		was = op.Get("op-digest") // a stop under way is entered with the new parameters
	}
	return digest != "" && was != "" && was != digest
}

// outdatedByRules is outdated for an exclusive resource and the present configuration.
func (m *Machine) outdatedByRules(rsc *cib.Element) bool {
	id := configuredName(rsc.ID())
	return m.rules.Resources[id].Exclusive(false) && outdated(rsc, m.rules.Agents[id], m.rules.Digests[id])
}

// exclusiveStart reports whether an action starts what may run on one node only.
func (m *Machine) exclusiveStart(a *pengine.GraphAction) bool {
	return a.Kind == pengine.RscOp && a.Operation == "start" && a.Primitive != nil && m.rules.Resources[configuredName(a.Primitive.ID)].Exclusive(false)
}

// ranBefore reports whether the resource of a start has been active, and whether with the same agent and parameters.
func (m *Machine) ranBefore(a *pengine.GraphAction) (ran, same bool) {
	digest := pengine.OpDigest(params(a), false)
	for _, n := range m.dc.nodes {
		for _, rsc := range []*cib.Element{n.hist.rsc[a.Primitive.ID], n.last[a.Primitive.ID]} {
			if hasRun(rsc) {
				ran = true
				same = same || agentIn(rsc) == agentFor(a) && slices.ContainsFunc(rsc.Children, func(op *cib.Element) bool {
					return showsActivity(op) && op.Get("op-status") != "-1" && op.Get("op-digest") == digest
				})
			}
		}
	}
	return ran, same
}

// mayInherit reports whether a start may take up the former parameters of one of some others.
func (m *Machine) mayInherit(a *pengine.GraphAction, others []*cib.Element) bool {
	if len(others) == 0 || !m.exclusiveStart(a) {
		return false
	}
	_, same := m.ranBefore(a)
	return slices.ContainsFunc(others, func(rsc *cib.Element) bool {
		return rsc.ID() != a.Primitive.ID && (!same || rsc.Get("type") == a.Primitive.Type && !m.ranBeside(a, rsc))
	})
}

// ranBeside reports whether the resource of a start has run, as it is now configured, since another began.
// The two then hold different things.
func (m *Machine) ranBeside(a *pengine.GraphAction, other *cib.Element) bool {
	id, digest := a.Primitive.ID, pengine.OpDigest(params(a), false)
	asNow := func(rsc *cib.Element) bool {
		op := lastResult(rsc)
		return hasRun(rsc) && op != nil && showsActivity(op) && op.Get("op-digest") == digest && agentIn(rsc) == agentFor(a)
	}
	began := number(lastResult(other).Get("last-rc-change"))
	for _, n := range m.dc.nodes {
		own, lost := n.hist.rsc[id], n.last[id]
		if (n.hist.rsc[other.ID()] == other || slices.Contains(n.unreleased, other)) && !wasStarted(own) && !wasStarted(lost) {
			continue // a probe there may have found the other
		}
		// The times come from two clocks, and a lost node's history has no end, so neither counts if the resource was edited last.
		recent := asNow(own) && number(lastResult(own).Get("last-rc-change")) > began || asNow(lost) && mayBeActive(lost)
		if asNow(own) && lastResult(own).Get("operation") != "stop" || recent && !m.editedSince(id, other.ID()) {
			return true
		}
	}
	return false
}

// lastResult returns the entry of the last start, stop, change of role or probe that has ended, or nil.
func lastResult(rsc *cib.Element) *cib.Element {
	for _, op := range rsc.All("lrm_rsc_op") {
		if op.ID() == rsc.ID()+"_last_0" && op.Get("op-status") != "-1" {
			return op
		}
	}
	return nil
}

// afterChanges orders starts after the stops of resources that give up former parameters, be it
// because they were changed or removed.
func (m *Machine) afterChanges(g *pengine.Graph) {
	barrier := &pengine.GraphAction{ID: nextID(g), Kind: pengine.PseudoEvent, Operation: "stopped", Key: "changed_resources_stopped"}
	var changed []*cib.Element
	stops := map[agentOn][]int{}
	for _, a := range g.Actions {
		if n := m.dc.byName(a.Node); n != nil && a.Kind == pengine.RscOp && a.Operation == "stop" && a.Primitive != nil {
			rsc := n.hist.rsc[a.Primitive.ID]
			if m.rules.Resources[configuredName(a.Primitive.ID)].Exclusive(false) && (hasRun(rsc) && m.removed(rsc.ID()) || outdated(rsc, agentFor(a), pengine.OpDigest(params(a), false))) {
				barrier.Inputs, changed = append(barrier.Inputs, a.ID), append(changed, rsc)
				place := agentOn{a.Node, rsc.Get("type")}
				stops[place] = append(stops[place], a.ID)
			}
		}
	}
	if len(changed) == 0 {
		return
	}
	probeAfter(g, stops, barrier.Inputs) // a new resource with the former parameters would be found running
	before, needed := ancestors(g, barrier.Inputs), false
	for _, a := range g.Actions {
		if !before[a.ID] && m.mayInherit(a, changed) {
			a.Inputs, needed = append(slices.Clone(a.Inputs), barrier.ID), true
		}
	}
	if needed {
		g.Actions = append(g.Actions, barrier)
	}
}

// formerHolds is what a lost node may still run with parameters that the configuration no
// longer gives it.
type formerHolds struct {
	changed []*cib.Element
	// unknown: nobody knows with which parameters some resource was started there.
	unknown bool
}

// heldWithFormer looks at what the terms of a lost node cover.
func (m *Machine) heldWithFormer(node string, t exclusion.Terms) (f formerHolds) {
	n := m.dc.byName(node)
	if n == nil || len(t.Holds) == 0 {
		return f
	}
	f.unknown = m.holdsRemoved(t)
	for _, rsc := range n.unreleased {
		id := configuredName(rsc.ID())
		if _, held := t.Holds[id]; !held || !m.rules.Resources[id].Exclusive(false) {
			continue
		}
		if known := hasRun(rsc); known && (m.removed(id) || m.outdatedByRules(rsc)) || !known && m.edited[id] > 0 {
			f.changed = append(f.changed, rsc)
		} else if !known {
			f.unknown = true
		}
	}
	return f
}

// waitsFor reports whether a start may take up such parameters.
func (m *Machine) waitsFor(a *pengine.GraphAction, f formerHolds) bool {
	return m.mayInherit(a, f.changed) || f.unknown && m.changedSince(a)
}

// noteEdits remembers whose parameters or agent new rules change.
func (m *Machine) noteEdits(rules *exclusion.Rules) {
	if m.rules == nil || rules == nil || m.rules == rules {
		return
	}
	m.edits++
	edited := map[string]int{}
	for id, agent := range m.rules.Agents {
		digest, uniform := m.rules.Digests[id]
		switch _, stays := rules.Resources[id]; {
		case !stays:
		case rules.Agents[id] != agent || uniform && rules.Digests[id] != digest:
			edited[id] = m.edits
		case m.edited[id] > 0:
			edited[id] = m.edited[id]
		}
	}
	m.edited = edited
}

// editedSince reports whether a resource is known to have been edited, and not before the last edit of another.
func (m *Machine) editedSince(id, other string) bool {
	at := m.edited[configuredName(id)]
	return at > 0 && at >= m.edited[configuredName(other)]
}

// changedSince reports whether a start has other parameters than its resource has run with. A
// wait without a bound is for these only: the rest may be an unrelated failover.
func (m *Machine) changedSince(a *pengine.GraphAction) bool {
	if !m.exclusiveStart(a) || m.rules.Digests[configuredName(a.Primitive.ID)] == "" {
		return false
	}
	ran, same := m.ranBefore(a)
	return (ran || m.edited[configuredName(a.Primitive.ID)] > 0) && !same // a change of the agent deletes the histories
}
