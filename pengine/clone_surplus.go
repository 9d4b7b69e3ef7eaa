package pengine

import (
	"cmp"
	"slices"
)

// chooseSurplus decides which instances of an anonymous clone stop when more run than clone-max allows.
// The status has made orphans of those on the last nodes, which may include the primary.
func (s *scheduler) chooseSurplus(clone *resource) {
	isOrphan := func(c *resource) bool { return c.is(rOrphan) }
	if !s.opts.LocalOnly || !clone.isAnonClone() || !slices.ContainsFunc(clone.children, isOrphan) {
		return
	}
	var candidates []*resource
	kept := 0
	for _, c := range clone.children {
		if on := c.location(); len(on) == 1 && on[0].online && !on[0].unclean && c.allSet(rManaged) {
			if candidates = append(candidates, c); !isOrphan(c) {
				kept++
			}
		}
	}
	slices.SortStableFunc(candidates, func(a, b *resource) int {
		x, y := s.worthOf(clone, a), s.worthOf(clone, b)
		return cmp.Or(before(x.stays, y.stays), before(x.promoted, y.promoted), before(x.needed, y.needed), cmp.Compare(y.score, x.score))
	})
	for i, c := range candidates {
		if c.clearAll(rOrphan); i >= kept {
			c.setAll(rOrphan)
		}
	}
}

// instanceWorth is what speaks for keeping a running instance, the strongest reason first.
type instanceWorth struct {
	stays    bool // nothing else stops it
	promoted bool
	needed   bool  // a resource on its node is colocated with it
	score    Score // for promotion
}

func (s *scheduler) worthOf(clone, c *resource) instanceWorth {
	n := c.location()[0]
	allowed := c.allowed[n.idx]
	w := instanceWorth{
		stays:    n.canRun() && allowed.present && allowed.w >= 0 && !c.didFail() && c.pendingTask != tStop,
		promoted: c.state(true) == rolePromoted,
		needed: slices.ContainsFunc(clone.withThis, func(with *colocation) bool {
			return with.score > 0 && slices.Contains(with.dependent.location(), n)
		}),
	}
	if clone.is(rPromotable) {
		w.score, _ = s.promotionScore(c, n)
	}
	return w
}
