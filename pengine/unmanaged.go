package pengine

import (
	"slices"
	"strings"
)

// leftAloneOn reports whether a resource, or a part of it, runs unmanaged on a node.
func (r *resource) leftAloneOn(n *node) bool {
	if r.isPrimitive() {
		return !r.is(rManaged) && !r.is(rFailed) && slices.Contains(r.running, n)
	}
	return slices.ContainsFunc(r.children, func(c *resource) bool { return c.leftAloneOn(n) })
}

// restartMustWait reports whether an unmanaged resource blocks the stop of a resource, as a later member of its
// group or as a user of its file system. Planning its restart all the same would stop other dependants and never start them.
func (s *scheduler) restartMustWait(r *resource, n *node) bool {
	if slices.Contains(s.pinnedMounts, r) {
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

// pinMountsOfUnmanaged bans a file system from the other nodes while an unmanaged resource on its node is
// ordered after it. The unmount would kill that resource.
func (s *scheduler) pinMountsOfUnmanaged() {
	if !s.opts.LocalOnly || !s.haveQuorum {
		return
	}
	for _, n := range s.nodes {
		if !n.online || n.unclean || n.standbyOnFail {
			continue
		}
		needed := s.neededByUnmanaged(n)
		if slices.ContainsFunc(needed, s.mustStop) {
			continue
		}
		for _, r := range needed {
			if !r.is(rManaged) || r.top().isClone() || len(r.running) > 1 || r.typ != "Filesystem" && !strings.HasSuffix(r.typ, ".mount") {
				continue
			}
			s.pinnedMounts = append(s.pinnedMounts, r)
			for _, other := range s.nodes {
				if other != n {
					s.locationScore(r, other, -Infinity, "needed-by-unmanaged")
				}
			}
		}
	}
}

// blockPinnedStops keeps a pinned file system that may not run on its node either, as a group would.
func (s *scheduler) blockPinnedStops() {
	for _, r := range s.pinnedMounts {
		if r.assigned != nil {
			continue
		}
		for _, a := range s.resourceActions(r, r.current(), tStop, false) {
			a.clear(aRunnable)
			a.reason = "an unmanaged resource that needs it"
		}
	}
}

// mustStop reports whether a resource has failed or lost a ticket, which another site may get.
func (s *scheduler) mustStop(r *resource) bool {
	for x := r; x != nil; x = x.parent {
		if slices.ContainsFunc(s.ticketDeps[x], func(d *ticketDep) bool { return !d.ticket.granted || d.ticket.standby }) {
			return true
		}
	}
	return r.is(rFailed)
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
		if found[r] = true; r.isPrimitive() && slices.Contains(r.running, n) {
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
		if o.flags&mandatory == mandatory && o.rsc1 != nil && o.rsc2 != nil && o.task2 == tStart && !isParent(o.rsc1, o.rsc2) {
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
