package pengine

import "slices"

// leftAloneOn reports whether a resource, or a part of it, runs unmanaged on a node.
func (r *resource) leftAloneOn(n *node) bool {
	if r.isPrimitive() {
		return !r.is(rManaged) && !r.is(rFailed) && slices.Contains(r.running, n)
	}
	return slices.ContainsFunc(r.children, func(c *resource) bool { return c.leftAloneOn(n) })
}

// restartMustWait reports whether an unmanaged resource blocks the stop of a resource, as a later member of its
// group or by an ordering. Planning its restart all the same would stop other dependants and never start them.
func (s *scheduler) restartMustWait(r *resource, n *node) bool {
	if slices.Contains(s.needed, r) {
		return true
	}
	g := r.parent
	if !s.opts.LocalOnly || !g.isGroup() || !g.ordered || !r.is(rManaged) || r.is(rFailed) {
		return false
	}
	return slices.ContainsFunc(g.children[slices.Index(g.children, r)+1:], func(later *resource) bool { return later.leftAloneOn(n) })
}

// callsForRestart reports whether the parameters have changed since an operation in a way that no reload applies.
func (s *scheduler) callsForRestart(r *resource, n *node, h *opEntry) bool {
	if h.interval > 0 || s.ranAsConfigured(r, n, h) {
		return false
	}
	_, reloads := h.xml.Lookup("op-restart-digest")
	d := s.digestCompare(r, n, h.xml)
	return d == digestRestart || d != digestSame && !reloads
}

// keepNeeded plans what an unmanaged resource needs on its node as if it were unmanaged too. An unmount or
// the stop of a required unit would kill that resource, and the stop of a volume in use would fail.
func (s *scheduler) keepNeeded() (restore func()) {
	for _, n := range s.nodes {
		if !s.opts.LocalOnly || !s.haveQuorum || !n.online || n.unclean || n.standbyOnFail {
			continue
		}
		if needed := s.neededByUnmanaged(n); !slices.ContainsFunc(needed, s.mustStop) {
			s.needed = append(s.needed, slices.DeleteFunc(needed, func(r *resource) bool { return !r.is(rManaged) })...)
		}
	}
	for _, r := range s.needed {
		r.clear(rManaged)
		s.holdSuccessors(r)
	}
	return func() {
		for _, r := range s.needed {
			if !s.cfg.fencing || s.haveFenceDevice {
				r.set(rManaged)
			}
		}
	}
}

// holdSuccessors defers the starts and promotions that are ordered after the stop or demotion of a resource,
// since neither is planned.
func (s *scheduler) holdSuccessors(r *resource) {
	for _, o := range s.orders {
		releases := o.task1 == tStop || o.task1 == tStopped || r.role == rolePromoted && (o.task1 == tDemote || o.task1 == tDemoted)
		if !releases || o.flags&(oImpliesThen|oAsymmetrical) == 0 || o.rsc1 == nil || o.rsc2 == nil ||
			o.rsc1 != r && !isParent(o.rsc1, r) || o.rsc2.top() == r.top() {
			continue
		}
		switch tag, top := "awaits-stop-of-"+r.id, o.rsc2.top(); {
		case o.task2 == tStart && len(o.rsc2.location()) == 0:
			s.locationScore(o.rsc2, nil, -Infinity, tag)
		case o.task2 == tPromote && top.state(true) != rolePromoted:
			ban := &location{id: tag, rsc: top, role: rolePromoted}
			for _, n := range s.nodes {
				ban.nodes = append(ban.nodes, nodeWeight{n: n, w: -Infinity})
			}
			top.locations = append(top.locations, ban)
		}
	}
}

// keepsNeeded reports whether a node has such a resource, for which its shutdown waits.
func (s *scheduler) keepsNeeded(n *node) bool {
	return slices.ContainsFunc(s.needed, func(r *resource) bool { return r.current() == n })
}

// mustStop reports whether a resource has failed, runs or is promoted too often, or has lost a ticket that another site may get.
func (s *scheduler) mustStop(r *resource) bool {
	for x := r; x != nil; x = x.parent {
		if slices.ContainsFunc(s.ticketDeps[x], func(d *ticketDep) bool { return !d.ticket.granted || d.ticket.standby }) {
			return true
		}
	}
	if clone := r.top(); r.role == rolePromoted && clone.isClone() {
		primaries := slices.DeleteFunc(slices.Clone(clone.children), func(c *resource) bool { return c.state(true) != rolePromoted })
		if len(primaries) > clone.promotedMax {
			return true
		}
	}
	return r.is(rFailed) || r.is(rOrphan) && r.is(rManaged) || len(r.running) > 1
}

// neededByUnmanaged returns the unmanaged primitives on a node, and those there that must start before them.
func (s *scheduler) neededByUnmanaged(n *node) []*resource {
	found := map[*resource]bool{}
	var needed []*resource
	var add func(r *resource)
	add = func(r *resource) {
		if found[r] {
			return
		}
		standby := r.is(rManaged) && r.top().is(rPromotable) && r.role != rolePromoted // it may have to be promoted
		if found[r] = true; r.isPrimitive() && slices.Contains(r.running, n) && !standby {
			needed = append(needed, r)
		}
		for _, c := range r.children {
			add(c)
		}
	}
	for _, r := range n.running {
		if r.isPrimitive() && r.leftAloneOn(n) {
			add(r)
		}
	}
	if len(needed) == 0 {
		return nil
	}
	const mandatory = oImpliesThen | oRunnableLeft
	before := map[*resource][]*resource{}
	for _, o := range s.orders {
		if o.flags&mandatory == mandatory && o.rsc1 != nil && o.rsc2 != nil && o.task2 == tStart && !isParent(o.rsc1, o.rsc2) &&
			(!o.rsc1.top().is(rPromotable) || o.task1 == tPromote || o.task1 == tPromoted || o.rsc1.top() == o.rsc2.top()) {
			before[o.rsc2] = append(before[o.rsc2], o.rsc1)
		}
	}
	for i := 0; i < len(needed); i++ {
		for x := needed[i]; x != nil; x = x.parent {
			for _, first := range before[x] {
				add(first)
			}
		}
	}
	return needed
}
