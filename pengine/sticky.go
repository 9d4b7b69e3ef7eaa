package pengine

import "slices"

// StickyOption is the cluster option that keeps running resources in place. It only breaks ties between
// scores, because even a resource-stickiness of 1 adds up over a group and then outweighs a preference.
const StickyOption = "sticky-resources"

// sticks reports whether the option applies. A configured resource-stickiness, even 0, takes its place.
func (s *scheduler) sticks(r *resource) bool {
	_, configured := r.meta[stickinessMeta]
	return s.cfg.sticky && !configured
}

// leastDisruptive returns those of the nodes with the best score on which r makes the fewest resources
// move. sorted has the best node first, and its order is kept. Clones have a stickiness of their own.
func (s *scheduler) leastDisruptive(r *resource, sorted []*node) []*node {
	if !s.cfg.sticky || len(sorted) == 0 || r.top().isClone() {
		return nil
	}
	best := slices.DeleteFunc(slices.Clone(sorted), func(n *node) bool { return !n.canRun() || r.allowed[n.idx].w != r.allowed[sorted[0].idx].w })
	if s.sticks(r) && len(r.running) == 1 && slices.Contains(best, r.running[0]) {
		return r.running[:1:1]
	}
	if len(best) < 2 {
		return best
	}
	stay := make([]int, len(s.nodes))
	s.countStaying(r, 1, stay, map[*resource]bool{})
	most := slices.MaxFunc(best, func(a, b *node) int { return stay[a.idx] - stay[b.idx] })
	return slices.DeleteFunc(best, func(n *node) bool { return stay[n.idx] < stay[most.idx] })
}

// countStaying adds weight to the nodes of r and of all that follows it, and subtracts it from the nodes
// of what it would drive away.
func (s *scheduler) countStaying(r *resource, weight int, stay []int, seen map[*resource]bool) {
	if seen[r] || r.isClone() {
		return
	}
	seen[r] = true
	if r.isPrimitive() && s.sticks(r) && len(r.running) == 1 {
		stay[r.running[0].idx] += weight
	}
	for _, member := range r.children {
		s.countStaying(member, weight, stay, seen)
	}
	for _, c := range r.withThis {
		if c.score > 0 || weight > 0 { // what avoids a resource that is driven away is not concerned
			s.countStaying(c.dependent, weight*sign(int(c.score)), stay, seen)
		}
	}
}
