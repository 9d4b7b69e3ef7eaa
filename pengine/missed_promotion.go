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
// notifications finds a new primary by itself, unless this instance was the primary.
func (s *scheduler) missedPromotion(r *resource, n *node, history *cib.Element) bool {
	clone := r.top()
	if !clone.is(rPromotable) || r.role == rolePromoted || !r.is(rManaged) || r.is(rFailed) || r.is(rStartPending) {
		return false
	}
	var known []string
	for _, op := range history.Children {
		known = append(known, strings.Fields(op.Get(KnownPrimariesAttribute))...)
	}
	if len(known) == 0 || !clone.is(rNotify) && !slices.Contains(known, n.uname) {
		return false
	}
	return slices.ContainsFunc(clone.children, func(c *resource) bool {
		return c.state(true) == rolePromoted && slices.ContainsFunc(s.nodes, func(p *node) bool {
			return p.online && c.healthyOn(p) && !slices.Contains(known, p.uname)
		})
	}) && !s.restartMustWait(r, n)
}
