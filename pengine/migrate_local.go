package pengine

import "slices"

// An ordering after a clone ties a guest to all instances. If one of them starts while the one on the
// guest's source stops, the migration would have to follow the first and precede the second, so the
// guest restarts; and the recovery of any instance waits for the migration. But a guest that migrates
// to an instance which stays as it is need only leave before the instance on its source does.

// guestOrder is an ordering of a guest after a clone, by their ids.
type guestOrder struct{ clone, guest string }

// migration returns the planned migrate_from of a primitive, or nil. It exists even if the guest restarts instead.
func (r *resource) migration() *action {
	if i := slices.IndexFunc(r.actions, func(a *action) bool { return a.task == tMigrateFrom }); i >= 0 {
		return r.actions[i]
	}
	return nil
}

// lifecycle returns the starts, stops, promotions and demotions of the primitives in a resource.
func (r *resource) lifecycle() (actions []*action) {
	for _, c := range r.children {
		actions = append(actions, c.lifecycle()...)
	}
	for _, a := range r.actions {
		if r.variant == primitiveVariant && slices.Contains([]string{tStart, tStop, tPromote, tDemote}, a.task) {
			actions = append(actions, a)
		}
	}
	return actions
}

// localizeOrders notes the orderings of migrating guests after clones, and confines the local ones to the source.
func (s *scheduler) localizeOrders() {
	if !s.opts.LocalOnly {
		return
	}
	s.orders = slices.DeleteFunc(s.orders, func(o *order) bool {
		switch {
		case o.rsc1 == nil || o.rsc2 == nil:
			return false
		case o.rsc1 == o.rsc2 && o.task1 == tStopped && o.task2 == tStart:
			return s.startsFreely(o.rsc1)
		case o.rsc1.isClone() && o.task2 == tStart && o.rsc2.is(rMigratable) && o.rsc2.migration() != nil:
			s.guestOrders = append(s.guestOrders, guestOrder{o.rsc1.id, o.rsc2.id})
		}
		if s.adjusted.localOrders[guestOrder{o.rsc2.id, o.rsc1.id}] && o.task1 == tStop && (o.task2 == tStop || o.task2 == tDemote) {
			s.leaveFirst(o.rsc1, o.rsc2, o.task2)
			return true
		}
		return s.adjusted.localOrders[guestOrder{o.rsc1.id, o.rsc2.id}] && (o.task2 == tStart || o.task2 == tMigrateTo)
	})
}

// startsFreely reports whether the starts of a clone need not follow all its stops, which last until the
// guests have left. That is so if an instance may run on every node and does not hear of the others.
func (s *scheduler) startsFreely(r *resource) bool {
	for o := range s.adjusted.localOrders {
		if o.clone == r.id {
			return !r.is(rPromotable) && !r.is(rNotify) && !r.is(rUnique) && !r.ordered && r.cloneMax >= len(s.nodes)
		}
	}
	return false
}

// leaveFirst orders the stop of a guest before a task of the clone's instance on the same node.
func (s *scheduler) leaveFirst(guest, clone *resource, task string) {
	for _, stop := range guest.lifecycle() {
		for _, a := range clone.lifecycle() {
			if stop.task == tStop && a.node == stop.node && (a.task == task || a.task == tDemote) {
				s.orderActions(stop, a, oOptional|oRunnableLeft)
			}
		}
	}
}

// withLocalOrders plans again if a clone changes, but not on the target of a guest that is ordered after it.
// Only a finished plan tells that, because one restart may imply another.
func (s *scheduler) withLocalOrders() *scheduler {
	local := map[guestOrder]bool{}
	for _, o := range s.guestOrders {
		clone, target := s.rscByID[o.clone], s.rscByID[o.guest].migration().node
		changes := slices.DeleteFunc(clone.lifecycle(), func(a *action) bool { return a.is(aOptional) })
		if len(changes) > 0 && !slices.ContainsFunc(changes, func(a *action) bool { return a.node == target }) &&
			slices.ContainsFunc(clone.children, func(c *resource) bool { return c.healthyOn(target) }) {
			local[o] = true
		}
	}
	if len(local) == 0 {
		return s
	}
	with := s.adjusted
	with.localOrders = local
	return s.trial(with)
}
