package pengine

import (
	"slices"

	"github.com/quorate/quorate/cib"
)

// ForgottenAttribute of an lrm_resource without results tells that a cleanup or a new daemon has erased
// the history of a resource that may be active. It is probed whatever resource-discovery says.
const ForgottenAttribute = "quorate-forgotten"

// forgottenOn reports whether a resource, or a part of it, has that mark on a node.
func (r *resource) forgottenOn(n *node) bool {
	if len(n.forgotten) == 0 {
		return false
	}
	return n.forgotten[r.id] || n.forgotten[cib.BaseID(r.id)] || slices.ContainsFunc(r.children, func(c *resource) bool { return c.forgottenOn(n) })
}

// holdForForgotten lets nothing that is tied to a forgotten resource stop, change its role or be notified
// before that has been probed. The plan takes it for stopped, and a probe that finds it active
// ends the transition, so what depends on it stays as it is.
func (s *scheduler) holdForForgotten() {
	var probes []*action
	for _, a := range s.actions {
		// A probe that has to wait, as for unfencing, could be waiting for one of those stops.
		if a.task == tMonitor && a.interval == 0 && a.rsc != nil && a.node != nil && len(a.before) == 0 && a.rsc.forgottenOn(a.node) {
			probes = append(probes, a)
		}
	}
	if len(probes) == 0 {
		return
	}
	tied, waitFor := s.tiedResources(), map[*resource][]*action{}
	for _, p := range probes {
		waitFor[tied.find(p.rsc)] = append(waitFor[tied.find(p.rsc)], p)
	}
	for _, a := range s.actions {
		if a.rsc == nil {
			continue
		}
		announces := a.task == tNotify && a.notifyKey != nil && a.notifyKey.kind == "pre"
		disturbs := a.rsc.variant == primitiveVariant && !a.is(aPseudo) && len(a.rsc.running) > 0 && slices.Contains([]string{tStop, tDemote, tMigrateTo, tPromote}, a.task)
		if disturbs || announces {
			for _, p := range waitFor[tied.find(a.rsc)] {
				s.orderActions(p, a, oOptional)
			}
		}
	}
}

// resourceSets is a union-find structure of top-level resources.
type resourceSets map[*resource]*resource

func (sets resourceSets) find(r *resource) *resource {
	r = r.top()
	if parent := sets[r]; parent != nil {
		sets[r] = sets.find(parent)
		return sets[r]
	}
	return r
}

func (sets resourceSets) join(a, b *resource) {
	if a != nil && b != nil && sets.find(a) != sets.find(b) {
		sets[sets.find(a)] = sets.find(b)
	}
}

// tiedResources joins the resources between which there is a colocation or an ordering.
func (s *scheduler) tiedResources() resourceSets {
	return s.joinResources(func(*colocation) bool { return true }, func(*order) bool { return true })
}

// joinResources is tiedResources for some of the constraints.
func (s *scheduler) joinResources(colocates func(*colocation) bool, orders func(*order) bool) resourceSets {
	sets, anyOf := resourceSets{}, map[*action]*resource{}
	for _, c := range s.colocations {
		if colocates(c) {
			sets.join(c.dependent, c.primary)
		}
	}
	for _, o := range s.orders {
		if !orders(o) {
			continue
		}
		sets.join(o.rsc1, o.rsc2)
		// With require-all=false the ordering passes through an action without a resource.
		sets.join(anyOf[o.act1], o.rsc2)
		if o.flags&oOneOrMore != 0 && o.act2 != nil {
			sets.join(anyOf[o.act2], o.rsc1)
			anyOf[o.act2] = o.rsc1
		}
	}
	return sets
}

// ForgottenOn names the members on which it may be active although no result says so, until it is probed.
func (r Resource) ForgottenOn() (names []string) {
	for _, n := range r.s.nodes {
		if n.online && r.r.forgottenOn(n) {
			names = append(names, n.uname)
		}
	}
	return names
}
