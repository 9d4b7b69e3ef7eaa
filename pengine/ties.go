package pengine

import (
	"slices"

	"github.com/quorate/quorate/cib"
)

// Ties names the sets of resources that constraints connect a primitive to.
type Ties struct {
	// Close is connected by orderings and mandatory colocations, but not through a clone that both merely need.
	Close string
	// Wide is connected in any way.
	Wide string
	// Shared tells that it is part of a clone without roles, on which several close sets may depend.
	Shared bool
}

// Ties returns those of each primitive, or nil if no operation other than a monitor is in flight.
func (r *Result) Ties() map[string]Ties { return r.s.ties }

func (s *scheduler) noteTies() {
	if !slices.ContainsFunc(s.all, func(r *resource) bool { return r.pendingTask != "" && r.pendingTask != tMonitor }) {
		return
	}
	shared := func(r *resource) bool { return r != nil && r.top().isClone() && !r.top().is(rPromotable) }
	near := s.joinResources(
		func(c *colocation) bool { return c.score <= -Infinity || c.score >= Infinity && !shared(c.primary) },
		// The inverse of an ordering and those of its probes tell nothing new.
		func(o *order) bool {
			return !shared(o.rsc1) && (!shared(o.rsc2) || o.task2 == tStart && o.task1 != tMonitor)
		})
	wide := s.tiedResources()
	s.ties = map[string]Ties{}
	for _, r := range s.all {
		if r.isPrimitive() {
			s.ties[cib.BaseID(r.id)] = Ties{near.find(r).id, wide.find(r).id, shared(r)}
		}
	}
}
