package controller

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// A new view ends the transition, and the policy engine restarts a half-migrated resource that it now
// wants elsewhere. So the resource is pinned to its target for one decision, and placed freely in the next.

// pins are those of one view. A migration is known by the transition key of its migrate_to.
type pins struct {
	asked map[string]string // the migrations in the policy engine's last input, by resource
	over  map[string]bool   // those that get no further pin
}

// pinMigrations returns a document in which each half-migrated resource may run only on its target.
func (m *Machine) pinMigrations(root *cib.Element) *cib.Element {
	p := &m.dc.pins
	p.asked = map[string]string{}
	for _, target := range m.view.Members {
		for _, name := range slices.Sorted(maps.Keys(m.dc.nodes[target.Name].attrs)) {
			resource, incoming := strings.CutPrefix(name, incomingPrefix)
			if !incoming || m.rules == nil || !m.rules.Resources[cib.BaseID(resource)].Exclusive(false) {
				continue
			}
			config, key := root.First("configuration"), m.begunMigration(resource, target.Name)
			if constraints := config.First("constraints"); constraints != nil && key != "" && !p.over[key] {
				p.asked[resource] = key
				root = root.WithReplaced(config, config.WithReplaced(constraints, constraints.WithChild(onlyOn(resource, target.Name))))
			}
		}
	}
	return root
}

func onlyOn(resource, node string) *cib.Element {
	id := "quorate-migration-of-" + resource + "-to-" + node
	elsewhere := cib.New("expression", "id", id+"-expr", "attribute", "#uname", "operation", "ne", "value", node)
	return cib.New("rsc_location", "id", id, "rsc", resource).WithChild(cib.New("rule", "id", id+"-rule", "score", "-INFINITY").WithChild(elsewhere))
}

// begunMigration returns the migration of a resource from a member that is under way or has just succeeded there, or "".
func (m *Machine) begunMigration(resource, target string) string {
	for _, source := range m.view.Members {
		rsc := m.dc.nodes[source.Name].hist.rsc[resource]
		for _, op := range rsc.All("lrm_rsc_op") {
			if op.Get("operation") == "migrate_to" && op.Get("migrate_target") == target &&
				(op.Get("op-status") == "-1" || op.Get("rc-code") == "0" && number(op.Get("call-id")) >= number(lastOp(rsc).Get("call-id"))) {
				return op.Get("transition-key")
			}
		}
	}
	return ""
}

// dropUseless ends the pins of migrations that a graph does not finish, as when the target is in standby.
// It reports whether there was one: that graph would leave the resource stopped.
func (p *pins) dropUseless(g *pengine.Graph) (dropped bool) {
	for resource, key := range p.asked {
		if !slices.ContainsFunc(g.Actions, func(a *pengine.GraphAction) bool {
			return a.Operation == "migrate_from" && a.Primitive != nil && a.Primitive.ID == resource
		}) {
			p.over[key], dropped = true, true
		}
	}
	return dropped
}

// dropAll ends the pins of the last decision, and reports whether it had any.
func (p *pins) dropAll() bool {
	for _, key := range p.asked {
		p.over[key] = true
	}
	return len(p.asked) > 0
}
