package controller

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/internal/exclusion"
)

// A resource that was removed from the configuration may be back under another name, and
// nothing in the configuration says so. Until it has stopped, whatever has not run before waits.

// removed reports whether a primitive is not in the configuration.
func (m *Machine) removed(id string) bool {
	rule, known := m.rules.Resources[configuredName(id)]
	return !known || rule.Removed
}

// holdsRemoved reports whether terms cover a primitive that is no longer in the configuration.
func (m *Machine) holdsRemoved(t exclusion.Terms) bool {
	for id := range t.Holds {
		if m.removed(id) {
			return true
		}
	}
	return false
}

func hasRun(rsc *cib.Element) bool {
	return rsc != nil && rsc.Get(assumedAttribute) == "" && slices.ContainsFunc(rsc.Children, showsActivity)
}

// wasStarted is hasRun without what a probe has found. An init system may have started that, under
// whichever name the configuration has for it.
func wasStarted(rsc *cib.Element) bool {
	return hasRun(rsc) && (lastOp(rsc).Get("operation") == "start" || !slices.ContainsFunc(rsc.Children, func(op *cib.Element) bool {
		return op.Get("operation") == "monitor" && op.Get("interval") == "0" && showsActivity(op)
	}))
}

// mayBeRenamed reports whether an action could activate, under a new name, what a node still
// runs under an old one. The start of an instance elsewhere does not excuse its promotion.
func (m *Machine) mayBeRenamed(a *pengine.GraphAction, holder *nodeStatus) bool {
	return m.mayBeNewName(a.Primitive.ID, promotes(a), holder)
}

func (m *Machine) mayBeNewName(id string, promotion bool, holder *nodeStatus) bool {
	// The instances of a promotable clone count from their start: some agents start as a primary.
	if !m.rules.Resources[configuredName(id)].Exclusive(true) || holder != nil && (hasRun(holder.last[id]) || hasRun(holder.hist.rsc[id])) {
		return false
	}
	for _, n := range m.dc.nodes {
		if !promotion && (wasStarted(n.hist.rsc[id]) || wasStarted(n.last[id])) {
			return false
		}
	}
	return true
}

// afterRemovals orders the probes and first starts of resources after the stops of removed ones.
func (m *Machine) afterRemovals(g *pengine.Graph) {
	m.explainUnstopped(g)
	barrier := &pengine.GraphAction{ID: nextID(g), Kind: pengine.PseudoEvent, Operation: "stopped", Key: "removed_resources_stopped"}
	var holder *nodeStatus
	stops, stopsOn := map[agentOn][]int{}, map[string][]int{}
	for _, a := range g.Actions {
		if a.Kind == pengine.RscOp && a.Operation == "stop" && a.Primitive != nil && m.removed(a.Primitive.ID) {
			if len(barrier.Inputs) > 0 && holder != m.dc.byName(a.Node) {
				holder = nil
			} else {
				holder = m.dc.byName(a.Node)
			}
			barrier.Inputs = append(barrier.Inputs, a.ID)
			place := agentOn{a.Node, a.Primitive.Type}
			stops[place], stopsOn[a.Node] = append(stops[place], a.ID), append(stopsOn[a.Node], a.ID)
		}
	}
	if len(barrier.Inputs) == 0 {
		return
	}
	m.keepStopOrder(g)
	probeAfter(g, stops, barrier.Inputs)
	before, needed := ancestors(g, barrier.Inputs), false
	for _, a := range g.Actions {
		if len(stopsOn[a.Node]) > 0 && !before[a.ID] && m.stopsFound(a) {
			a.Inputs = slices.Concat(a.Inputs, stopsOn[a.Node])
		}
		if a.Kind == pengine.RscOp && a.Primitive != nil && takesOver(a) && !before[a.ID] && m.mayBeRenamed(a, holder) {
			a.Inputs, needed = append(slices.Clone(a.Inputs), barrier.ID), true
		}
	}
	if needed {
		g.Actions = append(g.Actions, barrier)
	}
}

// stopsFound reports whether an action stops what only a probe has found on its node. After a rename in
// maintenance that is the service of a removed resource, and its agent may report it as stopped while
// the stop under the old name is still at work.
func (m *Machine) stopsFound(a *pengine.GraphAction) bool {
	n := m.dc.byName(a.Node)
	if n == nil || a.Kind != pengine.RscOp || a.Operation != "stop" || a.Primitive == nil {
		return false
	}
	rsc := n.hist.rsc[a.Primitive.ID]
	return m.rules.Resources[configuredName(a.Primitive.ID)].Exclusive(true) && hasRun(rsc) && !wasStarted(rsc)
}

// agentOn is an agent's type on a node.
type agentOn struct{ node, agent string }

// probeAfter orders probes after the stops of removed resources with the same agent on their
// node; all lists all those stops. A probe would find the service just before it stops under its
// old name. The policy engine has the stops of dependants wait for the probe, which is undone.
func probeAfter(g *pengine.Graph, stops map[agentOn][]int, all []int) {
	late := map[int][]int{}
	for _, a := range g.Actions {
		if isProbe(a) && len(stops[agentOn{a.Node, a.Primitive.Type}]) > 0 {
			late[a.ID] = stops[agentOn{a.Node, a.Primitive.Type}]
		}
	}
	before := ancestors(g, all)
	for _, a := range g.Actions {
		if before[a.ID] && !takesOver(a) {
			a.Inputs = slices.DeleteFunc(slices.Clone(a.Inputs), func(id int) bool { return late[id] != nil })
		}
	}
	before = ancestors(g, all)
	for _, a := range g.Actions {
		if late[a.ID] != nil && !before[a.ID] {
			a.Inputs = slices.Concat(a.Inputs, late[a.ID])
		}
	}
}

// keepStopOrder orders stops as the configuration did before a resource was removed from it.
// The policy engine would stop a removed file system at once, under its running database.
func (m *Machine) keepStopOrder(g *pengine.Graph) {
	stops := map[string][]*pengine.GraphAction{}
	for _, a := range g.Actions {
		if a.Kind == pengine.RscOp && a.Operation == "stop" && a.Primitive != nil {
			id := configuredName(a.Primitive.ID)
			stops[id] = append(stops[id], a)
		}
	}
	for _, user := range slices.Sorted(maps.Keys(stops)) {
		for _, needed := range m.rules.Requires[user] {
			if len(stops[needed]) == 0 || !m.removed(user) && !m.removed(needed) {
				continue
			}
			for _, first := range stops[user] {
				before := ancestors(g, []int{first.ID})
				for _, then := range stops[needed] {
					if !before[then.ID] {
						then.Inputs = append(slices.Clone(then.Inputs), first.ID)
					}
				}
			}
		}
	}
}

// unstoppedNamesake returns a member on which a removed or changed resource with the same agent is not
// going to stop, or "".
func (m *Machine) unstoppedNamesake(a *pengine.GraphAction) string {
	node, _ := m.namesake(a)
	return node
}

// namesake is [Machine.unstoppedNamesake] with the name of the removed resource.
func (m *Machine) namesake(a *pengine.GraphAction) (node, resource string) {
	for _, mem := range m.view.Members {
		n := m.dc.nodes[mem.Name]
		for _, id := range m.dc.unstopped[mem.Name] {
			rsc := n.hist.rsc[id]
			if rsc == nil || id == a.Primitive.ID || !mayBeActive(rsc) {
				continue
			}
			// Whoever deletes a resource that fails to stop may well try another agent next.
			same := rsc.Get("type") == a.Primitive.Type
			replaced := a.Operation == "start" && slices.ContainsFunc(rsc.Children, failedStop) &&
				agents.IsAddress(rsc.Get("class"), rsc.Get("provider"), rsc.Get("type")) == m.rules.Resources[configuredName(a.Primitive.ID)].Address
			if (same || replaced) && m.removed(id) && (m.mayBeRenamed(a, n) || m.precededBy(rsc, a)) || same && (m.removed(id) || m.outdatedByRules(rsc)) && m.changedSince(a) {
				return mem.Name, id
			}
		}
	}
	return "", ""
}

// precededBy reports whether the resource that an action starts had stopped before a removed one began, or
// ran with its parameters. A rename may then have been undone: under stop-orphan-resources=false the
// history of the earlier name stays.
func (m *Machine) precededBy(removed *cib.Element, a *pengine.GraphAction) bool {
	id, began, found := a.Primitive.ID, lastOp(removed), false
	if !m.rules.Resources[configuredName(id)].Exclusive(false) {
		return false
	}
	when := func(op *cib.Element) int64 {
		t, _ := strconv.ParseInt(op.Get("last-rc-change"), 10, 64) // without a time it is the earliest
		return t
	}
	for _, n := range m.dc.nodes {
		rsc := cmp.Or(n.hist.rsc[id], n.last[id])
		if !hasRun(rsc) {
			continue
		}
		stop := lastOp(rsc)
		if mayBeActive(rsc) || when(stop) > when(began) && stop.Get("op-digest") != began.Get("op-digest") {
			return false
		}
		found = true
	}
	return found
}

// explainUnstopped has the status say why the first action that waits for such a resource does.
func (m *Machine) explainUnstopped(g *pengine.Graph) {
	if len(m.dc.unstopped) == 0 {
		return
	}
	for _, a := range g.Actions {
		if a.Kind != pengine.RscOp || a.Primitive == nil || !takesOver(a) {
			continue
		}
		if node, id := m.namesake(a); node != "" {
			what := "changed"
			if m.removed(id) {
				what = "removed"
			}
			m.stalled(fmt.Sprintf("%[1]s waits: %[2]s was %[4]s, has not stopped on %[3]s, and may be the same service; "+
				"stop it there by hand, then run: crm_resource --cleanup --resource %[2]s --node %[3]s", a.Primitive.ID, id, node, what))
			return
		}
	}
	m.stalled("")
}

// noteUnstopped lists, for [Machine.unstoppedNamesake], the removed or changed resources that may be active
// and that a graph does not stop, as on a node in maintenance, or whose stop has failed.
func (m *Machine) noteUnstopped(g *pengine.Graph) {
	had := len(m.dc.unstopped) > 0
	m.dc.unstopped = map[string][]string{}
	for name, n := range m.dc.nodes {
		for id, rsc := range n.hist.rsc {
			stops := func(a *pengine.GraphAction) bool {
				return a.Kind == pengine.RscOp && a.Operation == "stop" && a.Node == name && a.Primitive != nil && a.Primitive.ID == id
			}
			if (m.removed(id) && (hasRun(rsc) && mayBeActive(rsc) || mayHaveRemains(rsc)) || m.outdatedByRules(rsc)) && (slices.ContainsFunc(rsc.Children, failedStop) || !slices.ContainsFunc(g.Actions, stops)) {
				m.dc.unstopped[name] = append(m.dc.unstopped[name], id)
			}
		}
		slices.Sort(m.dc.unstopped[name])
	}
	if had && len(m.dc.unstopped) == 0 {
		m.stalled("")
	}
}

func nextID(g *pengine.Graph) (id int) {
	for _, a := range g.Actions {
		id = max(id, a.ID+1)
	}
	return id
}

// ancestors returns some actions and all that must end before one of them begins.
func ancestors(g *pengine.Graph, ids []int) map[int]bool {
	inputs := map[int][]int{}
	for _, a := range g.Actions {
		inputs[a.ID] = a.Inputs
	}
	return reachable(inputs, ids)
}

// descendants returns an action and all that wait for it.
func descendants(g *pengine.Graph, id int) map[int]bool {
	return reachable(successors(g), []int{id})
}

func successors(g *pengine.Graph) map[int][]int {
	next := map[int][]int{}
	for _, a := range g.Actions {
		for _, in := range a.Inputs {
			next[in] = append(next[in], a.ID)
		}
	}
	return next
}

func reachable(edges map[int][]int, ids []int) map[int]bool {
	found := map[int]bool{}
	for work := slices.Clone(ids); len(work) > 0; work = work[1:] {
		if !found[work[0]] {
			found[work[0]] = true
			work = append(work, edges[work[0]]...)
		}
	}
	return found
}
