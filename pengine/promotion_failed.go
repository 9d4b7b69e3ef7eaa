package pengine

import (
	"slices"
	"strings"
)

// protectPrimaries keeps an instance whose promotion has failed from displacing a healthy primary.
// Otherwise every run of the engine would demote that for another attempt.
func (s *scheduler) protectPrimaries(clone *resource) {
	if !s.opts.LocalOnly || !s.cfg.startFatal {
		return
	}
	healthy := 0
	for _, c := range clone.children {
		if s.mayStayPromoted(clone, c) {
			healthy++
		}
	}
	if healthy < clone.promotedMax {
		return
	}
	for _, c := range clone.children {
		if n := c.nextNode(); n != nil && c.sortIndex >= 0 && c.state(true) != rolePromoted && s.promotionHasFailed(c, n) {
			s.notePromotionChange(c, c.sortIndex, -Infinity, "failed promotion", "")
			c.sortIndex = -Infinity
		}
	}
}

func (s *scheduler) mayStayPromoted(clone, r *resource) bool {
	if r.state(true) != rolePromoted || r.sortIndex < 0 {
		return false
	}
	n := s.promotionNode(clone, r)
	return n != nil && r.healthyOn(n)
}

func (r *resource) healthyOn(n *node) bool {
	if len(r.children) > 0 {
		return !slices.ContainsFunc(r.children, func(c *resource) bool { return !c.healthyOn(n) })
	}
	return !r.is(rFailed) && slices.Contains(r.running, n)
}

// promotionHasFailed reports whether a failed promotion on a node is neither cleaned up nor expired.
func (s *scheduler) promotionHasFailed(r *resource, n *node) bool {
	if len(r.children) > 0 {
		return slices.ContainsFunc(r.children, func(c *resource) bool { return s.promotionHasFailed(c, n) })
	}
	for name, value := range n.attrs {
		if strings.HasSuffix(name, "#promote_0") && s.failAttr(r, "fail-count-", name) && parseScore(value) > 0 {
			count, _ := s.failCount(n, r, true, nil)
			return count > 0
		}
	}
	return false
}
