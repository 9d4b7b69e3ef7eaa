package pengine

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
)

// failedPromotionID is the id of a location that holds back another attempt at a switchover.
const failedPromotionID = "a promotion or the primary has failed there"

// failedPromotionBans keeps an instance that has failed in or on its way to the promoted role from displacing
// a healthy primary. Otherwise every run of the engine would demote that for another attempt.
func (s *scheduler) failedPromotionBans() (bans []softBan) {
	if !s.opts.LocalOnly || !s.cfg.startFatal {
		return nil
	}
	for _, clone := range s.resources {
		if !clone.is(rPromotable) {
			continue
		}
		i := slices.IndexFunc(clone.children, (*resource).isDisplaced)
		if i < 0 {
			continue
		}
		primary := clone.children[i].nextNode()
		for _, c := range clone.children {
			if n := c.nextNode(); n != nil && c.state(true) != rolePromoted && (s.promotionHasFailed(c, n) || primaryHasFailed(clone, n)) && !s.attributesFavour(clone, n, primary) {
				bans = append(bans, softBan{resource: clone.id, node: n.uname, id: failedPromotionID, role: rolePromoted, yields: true})
			}
		}
	}
	return bans
}

// isDisplaced reports whether the plan demotes a healthy primary that is allowed to stay.
func (r *resource) isDisplaced() bool {
	n := r.nextNode()
	return n != nil && r.state(true) == rolePromoted && r.state(false) != rolePromoted && r.sortIndex >= 0 && r.healthyOn(n)
}

// attributesFavour reports whether a node attribute, such as a count of reachable gateways, draws
// a clone or a resource colocated with it away from the primary, which may then be unable to serve.
func (s *scheduler) attributesFavour(clone *resource, n, primary *node) bool {
	tied := s.withColocated(map[*resource]bool{clone: true})
	return slices.ContainsFunc(s.locations, func(l *location) bool {
		return (l.byAttribute || l.id == healthID) && tied[l.rsc.top()] && l.scoreOn(n) > l.scoreOn(primary)
	})
}

func (l *location) scoreOn(n *node) Score {
	if i := slices.IndexFunc(l.nodes, func(nw nodeWeight) bool { return nw.n == n }); i >= 0 {
		return l.nodes[i].w
	}
	return 0
}

// readsAttribute reports whether a rule depends on more of a node than its name.
func readsAttribute(rule *cib.Element) bool {
	return rule.Get("score-attribute") != "" || rule.Name == "expression" && rule.Get("attribute") != "#uname" ||
		slices.ContainsFunc(rule.Children, readsAttribute)
}

// heldPromotions is the end of the sentence about a clone that names its failedPromotionBans.
func heldPromotions(clone *resource) (text string) {
	for _, l := range clone.locations {
		if l.id == failedPromotionID {
			text += "; a failure keeps the role from " + l.nodes[0].n.uname
		}
	}
	if text != "" {
		text += " until: quorate resource retry " + clone.id
	}
	return text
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
