package pengine

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
)

// KnownPrimariesAttribute of an lrm_rsc_op lists the nodes that were promoted when the node of an instance lost quorum.
const KnownPrimariesAttribute = "quorate-known-primaries"

// missedPromotion reports whether a replica needs a restart to follow a primary that was promoted in its
// absence. It would else keep its old data and score, and could be promoted with them. An agent without
// notifications finds a new primary by itself.
func (s *scheduler) missedPromotion(r *resource, n *node, history *cib.Element) bool {
	clone := r.top()
	if !clone.is(rPromotable) || !clone.is(rNotify) || r.role == rolePromoted || !r.is(rManaged) || r.is(rFailed) || r.is(rStartPending) {
		return false
	}
	var known []string
	for _, op := range history.Children {
		known = append(known, strings.Fields(op.Get(KnownPrimariesAttribute))...)
	}
	if len(known) == 0 {
		return false
	}
	return slices.ContainsFunc(clone.children, func(c *resource) bool {
		return c.state(true) == rolePromoted && slices.ContainsFunc(s.nodes, func(p *node) bool {
			return p.online && c.healthyOn(p) && !slices.Contains(known, p.uname)
		})
	}) && !s.restartMustWait(r, n)
}

// LastPrimariesAttribute of an lrm_rsc_op lists the nodes of the last promotion that an instance was notified of.
const LastPrimariesAttribute = "quorate-last-primaries"

// freshness ranks the data of instances, for those whose promotion scores are equal: 0 for one that was
// away while a primary may have written, 2 for a primary that lost quorum and has had no successor, else 1.
func (s *scheduler) freshness(clone *resource) map[*resource]int {
	nodesOf := func(c *resource, attribute string) (names []string) {
		for len(c.children) > 0 {
			c = c.children[0]
		}
		for _, n := range c.running {
			for _, op := range s.historyOf(n, c.historyID()).All("lrm_rsc_op") {
				names = append(names, strings.Fields(op.Get(attribute))...)
			}
		}
		return names
	}
	rank, latest := map[*resource]int{}, []string(nil)
	for _, c := range clone.children {
		if len(nodesOf(c, KnownPrimariesAttribute)) == 0 {
			rank[c], latest = 1, append(latest, nodesOf(c, LastPrimariesAttribute)...)
		}
	}
	for _, c := range clone.children {
		if n := c.nextNode(); n != nil && slices.Contains(nodesOf(c, KnownPrimariesAttribute), n.uname) && (len(latest) == 0 || slices.Contains(latest, n.uname)) {
			rank[c] = 2
		}
	}
	return rank
}
