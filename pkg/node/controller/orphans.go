package controller

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// An orphan is an active resource or instance that the configuration no longer has. The policy engine
// gives its stop the default timeout, which would get the node of a slow service fenced.

// noteRemovals keeps the rules of the primitives that new rules lack, while a node has their history.
func (m *Machine) noteRemovals(rules *exclusion.Rules) {
	if m.rules == nil || rules == nil || m.rules == rules {
		return
	}
	if len(m.orphans) > 0 && m.view.Quorum {
		recorded := map[string]bool{}
		for _, state := range m.Document().First("status").Children {
			for _, rsc := range resourcesOf(state) {
				recorded[cib.BaseID(rsc.ID())] = true
			}
		}
		maps.DeleteFunc(m.orphans, func(id string, _ exclusion.Rule) bool { return !recorded[id] })
	}
	for id, rule := range m.rules.Resources {
		if _, stays := rules.Resources[id]; !stays {
			m.orphans[id] = rule
		}
	}
}

// lastTimeout is the timeout that the stop or demotion of a resource was last configured with, or 0.
func (m *Machine) lastTimeout(id, operation string) time.Duration {
	rule, known := m.rules.Resources[cib.BaseID(id)]
	if !known {
		rule = m.orphans[cib.BaseID(id)]
	}
	switch operation {
	case "stop":
		return rule.Stop
	case "demote":
		return rule.Demote
	}
	return 0
}

// keepTimeouts gives that time to the actions for which the policy engine has found no operation.
func (m *Machine) keepTimeouts(g *pengine.Graph) {
	for _, a := range g.Actions {
		if a.Kind != pengine.RscOp || a.Primitive == nil {
			continue
		}
		if last := m.lastTimeout(a.Primitive.ID, a.Operation); last > 0 && last > timeout(a) && a.Param("CRM_meta_name") == "" {
			a.Params = slices.DeleteFunc(slices.Clone(a.Params), func(p pengine.Param) bool { return p.Name == "CRM_meta_timeout" })
			a.Params = append(a.Params, pengine.Param{Name: "CRM_meta_timeout", Value: itoa64(last.Milliseconds())})
		}
	}
}

func (m *Machine) keepStopOrder(g *pengine.Graph) {
	KeepStopOrder(g, m.rules.Requires, m.removed)
}

// afterRemovals orders, on each node, the stop of what only a probe has found after the stops of removed resources.
// After a rename in maintenance that is the same service, and its agent may report it as stopped while
// the stop under the old name is still at work.
func (m *Machine) afterRemovals(g *pengine.Graph) {
	stops := map[string][]int{}
	for _, a := range g.Actions {
		if Is(a, "stop") && m.removed(a.Primitive.ID) {
			stops[a.Node] = append(stops[a.Node], a.ID)
		}
	}
	for _, node := range slices.Sorted(maps.Keys(stops)) {
		Barrier(g, "removed_resources_stopped", stops[node], func(a *pengine.GraphAction) bool {
			if a.Node != node || !Is(a, "stop") || !m.rules.Resources[cib.BaseID(a.Primitive.ID)].Exclusive(true) {
				return false
			}
			rsc := m.dc.nodes[node].hist.rsc[a.Primitive.ID]
			return hasRun(rsc) && !wasStarted(rsc)
		})
	}
}
