package pengine

import (
	"maps"
	"slices"
	"strings"
)

// These prefixes, followed by RESOURCE#CAUSE, name the transient attributes with the results of a node's readiness checks.
const (
	// ObstaclePrefix: the resource would not work on the node.
	ObstaclePrefix = "#obstacle-"
	// ToleratedPrefix: it runs there in spite of that cause, which is thus no obstacle on any node.
	ToleratedPrefix = "#tolerated-"
)

// obstacleID is the id of the locations that come from them.
const obstacleID = "its readiness checks have found it unfit"

func (s *scheduler) obstacleBans(n *node) (bans []softBan) {
	var ids []string
	for name := range n.attrs {
		key, found := strings.CutPrefix(name, ObstaclePrefix)
		if found && !slices.ContainsFunc(s.nodes, func(other *node) bool { return other.attrs[ToleratedPrefix+key] != "" }) {
			id, _, _ := strings.Cut(key, "#")
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		bans = append(bans, s.lastResort(s.rscByID[id], n, obstacleID)...)
	}
	return bans
}

// lastResort returns the ban with which a resource goes to a node only if no other can take it. There is none
// if it or anything colocated with it is active there, or is sent there by a move or a location as strong.
func (s *scheduler) lastResort(r *resource, n *node, reason string) []softBan {
	if r == nil || !r.is(rManaged) || r.top().isClone() || r.plannedRoles() == 0 {
		return nil
	}
	together := s.withColocated(map[*resource]bool{r.top(): true})
	if slices.ContainsFunc(slices.Collect(maps.Keys(together)), func(top *resource) bool { return top.partlyOn(n) }) ||
		slices.ContainsFunc(s.locations, func(l *location) bool { return together[l.rsc.top()] && l.scoreOn(n) >= Infinity }) {
		return nil
	}
	return []softBan{{resource: r.id, node: n.uname, id: reason, yields: true}}
}

func (r *resource) partlyOn(n *node) bool {
	return slices.Contains(r.running, n) || slices.ContainsFunc(r.children, func(c *resource) bool { return c.partlyOn(n) })
}
