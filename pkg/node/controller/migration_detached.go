package controller

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/pengine"
)

// A migration can take minutes, and the recovery of other resources must not wait for it. So its
// migrate_to is detached from an aborted transition, and the next plan takes it over. A plan that
// cannot is put off until the migration has ended, because it would restart the guest.

// detachedMigration holds the actions of a migration whose transition was given up.
type detachedMigration struct {
	to, from *pengine.GraphAction
	stop     *pengine.GraphAction // on the source; nil if more than the migration precedes it
	key      string               // the transition key of its migrate_to
}

// migrationOf returns the migration that a running action has begun, if nothing else precedes its migrate_from.
func (m *Machine) migrationOf(a *pengine.GraphAction) (detachedMigration, bool) {
	if a.Operation != "migrate_to" || m.dc.announcing[a.ID] {
		return detachedMigration{}, false
	}
	g := m.dc.engine.Graph()
	d := detachedMigration{to: a, key: m.commanded(a).TransitionKey,
		from: findAction(g, "migrate_from", a.Primitive.ID, a.Param("CRM_meta_migrate_target"))}
	if d.from == nil || !followsAtOnce(g, d.from, a) {
		return detachedMigration{}, false
	}
	if stop := findAction(g, "stop", a.Primitive.ID, a.Node); stop != nil && followsAtOnce(g, stop, d.from) {
		d.stop = stop
	}
	return d, true
}

func findAction(g *pengine.Graph, operation, resource, node string) *pengine.GraphAction {
	for _, a := range g.Actions {
		if a.Operation == operation && a.Node == node && a.Primitive != nil && a.Primitive.ID == resource {
			return a
		}
	}
	return nil
}

// followsAtOnce reports whether an action waits for no operation but first, which may be nil, and those before that.
func followsAtOnce(g *pengine.Graph, a, first *pengine.GraphAction) bool {
	var done map[int]bool
	if first != nil {
		done = Ancestors(g, []int{first.ID})
	}
	before := Ancestors(g, a.Inputs)
	return !slices.ContainsFunc(g.Actions, func(b *pengine.GraphAction) bool {
		return before[b.ID] && !done[b.ID] && b.Kind != pengine.PseudoEvent
	})
}

// transferring reports whether the migrate_to of a detached migration is still in flight.
func (m *Machine) transferring(d detachedMigration) bool {
	return m.dc.inFlight(d.to.Node, d.to.Primitive.ID, d.to.Key) == d.key
}

// resumes reports whether an action takes over the migrate_to of a detached migration.
func (m *Machine) resumes(a *pengine.GraphAction) bool {
	return slices.ContainsFunc(m.dc.detached, func(d detachedMigration) bool {
		return a.Key == d.to.Key && a.Node == d.to.Node && m.transferring(d)
	})
}

// dropDetached forgets the detached migration of a resource.
func (d *dc) dropDetached(resource string) {
	d.detached = slices.DeleteFunc(d.detached, func(e detachedMigration) bool { return e.to.Primitive.ID == resource })
}

// interruptsMigration reports whether a graph does not go straight on with a detached migration that has not failed.
func (m *Machine) interruptsMigration(g *pengine.Graph) bool {
	m.dc.detached = slices.DeleteFunc(m.dc.detached, func(d detachedMigration) bool {
		return m.begunMigration(d.to.Primitive.ID, d.from.Node) != d.key
	})
	return slices.ContainsFunc(m.dc.detached, func(d detachedMigration) bool {
		to, from := findAction(g, "migrate_to", d.to.Primitive.ID, d.to.Node), findAction(g, "migrate_from", d.to.Primitive.ID, d.from.Node)
		if from == nil || !sameDefinition(from, d.from) || (to != nil) != m.transferring(d) {
			return true
		}
		return to != nil && !followsAtOnce(g, to, nil) || !followsAtOnce(g, from, to)
	})
}

// sameDefinition compares the agents and parameters of two actions. A migrate_from
// would record new ones as in force, although the guest was started without them.
func sameDefinition(a, b *pengine.GraphAction) bool {
	own := func(a *pengine.GraphAction) map[string]string {
		p := params(a)
		maps.DeleteFunc(p, func(name, _ string) bool { return strings.HasPrefix(name, "CRM_meta_") })
		return p
	}
	return *a.Primitive == *b.Primitive && maps.Equal(own(a), own(b))
}

// onlyMigrations returns a graph that finishes the detached migrations in place of another.
func (m *Machine) onlyMigrations(instead *pengine.Graph) *pengine.Graph {
	g := &pengine.Graph{TransitionID: instead.TransitionID, Params: instead.Params}
	add := func(a pengine.GraphAction, inputs []int) []int {
		a.ID, a.Inputs = NextID(g), inputs
		g.Actions = append(g.Actions, &a)
		return []int{a.ID}
	}
	for _, d := range m.dc.detached {
		var inputs []int
		if m.transferring(d) {
			inputs = add(*d.to, nil)
		}
		if inputs = add(*d.from, inputs); d.stop != nil {
			add(*d.stop, inputs)
		}
	}
	return g
}

// resumeFirst puts the migrations in flight at the head of a graph, so that they count for its limits.
func (m *Machine) resumeFirst(g *pengine.Graph) {
	var first, rest []*pengine.GraphAction
	for _, a := range g.Actions {
		if m.resumes(a) {
			a.Inputs = nil
			first = append(first, a)
		} else {
			rest = append(rest, a)
		}
	}
	g.Actions = append(first, rest...)
}
