package controller

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// A stray is a copy or primary that a probe has found on a member while a lost node still holds the
// service. The policy engine plans without lost nodes, so it would keep the stray as the only one.

// strays returns the resources that have one, each with the lost node that holds it.
func (m *Machine) strays() map[exclusion.Sole]string {
	var found map[exclusion.Sole]string
	for _, node := range m.view.Lost {
		n := m.dc.nodes[node]
		if n == nil || m.rules == nil || len(n.unreleased) == 0 {
			continue
		}
		t := m.Unproven(node)
		for _, rsc := range n.unreleased {
			id := cib.BaseID(rsc.ID())
			sole, limited := m.rules.Sole[id]
			rule := m.rules.Resources[id]
			if !limited || rule.Unmanaged || rule.Serves || t.Hold(id, rule.Address) == 0 || !surelyHeld(rsc, sole.Promoted) || !m.foundByProbe(rsc.ID(), sole.Promoted) {
				continue
			}
			if found == nil {
				found = map[exclusion.Sole]string{}
			}
			found[sole] = node
		}
	}
	return found
}

// surelyHeld reports whether a lost node's history shows it as the owner. A guess is no reason to
// stop a service, and neither is a stop or migration after which it may rightly run elsewhere.
func surelyHeld(rsc *cib.Element, promoted bool) bool {
	last := lastOp(rsc)
	if last == nil || rsc.Get(assumedAttribute) != "" {
		return false
	}
	if promoted {
		return leavesPromoted(last)
	}
	return last.Get("rc-code") == "0" && slices.Contains([]string{"start", "monitor", "migrate_from", "promote"}, last.Get("operation")) || leavesPromoted(last)
}

// foundByProbe reports whether the last word on a resource, on some member, is a probe that found it active or promoted.
func (m *Machine) foundByProbe(id string, promoted bool) bool {
	for _, mem := range m.view.Members {
		rsc := m.dc.nodes[mem.Name].hist.rsc[id]
		if rsc == nil {
			continue
		}
		if last := lastOp(rsc); last.Get("operation") == "monitor" && (leavesPromoted(last) || !promoted && number(last.Get("rc-code")) == lrmcore.OK) {
			return true
		}
	}
	return false
}

// banStrays returns a document in which the resources that have strays may run, or be promoted, nowhere.
func (m *Machine) banStrays(root *cib.Element) *cib.Element {
	before := m.dc.strays
	m.dc.strays = m.strays()
	for _, sole := range slices.SortedFunc(maps.Keys(m.dc.strays), exclusion.Sole.Compare) {
		if before[sole] == "" {
			m.warn("pengine", "%s was found active although %s is lost and may still be running it: the second copy ends until that node has released it", sole.ID, m.dc.strays[sole])
		}
		id := "quorate-stray-of-" + sole.ID
		rule := cib.New("rule", "id", id+"-rule", "score", "-INFINITY")
		if sole.Promoted {
			rule = rule.WithAttr("role", "Promoted")
		}
		ban := cib.New("rsc_location", "id", id, "rsc", sole.ID).
			WithChild(rule.WithChild(cib.New("expression", "id", id+"-expr", "attribute", "#uname", "operation", "defined")))
		config := root.First("configuration")
		if constraints := config.First("constraints"); constraints != nil {
			root = root.WithReplaced(config, config.WithReplaced(constraints, constraints.WithChild(ban)))
		}
	}
	return root
}

// followStrays asks for a new decision when a stray has ended or its lost owner has released it.
func (m *Machine) followStrays() {
	if m.dc.wanted == "" && !maps.Equal(m.dc.strays, m.strays()) {
		m.want("a second copy has come or gone")
	}
}
