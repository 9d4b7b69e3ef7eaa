package pengine

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// promotionObstacles says for each node with an instance of a clone what keeps it from being promoted.
func (s *scheduler) promotionObstacles(clone *resource) string {
	var reasons []string
	for _, in := range clone.children {
		if n := in.nextNode(); n != nil {
			reasons = append(reasons, n.uname+": "+s.promotionObstacle(in, n))
		}
	}
	slices.Sort(reasons)
	return strings.Join(reasons, "; ")
}

func (s *scheduler) promotionObstacle(in *resource, n *node) string {
	score, scored := s.promotionScore(in, n)
	switch role, limited := s.targetRole(in); {
	case limited && role == roleUnpromoted:
		return "target-role is Unpromoted"
	case !in.is(rManaged):
		return "it is unmanaged"
	case s.databaseRefusal(in, n) != "":
		return s.databaseRefusal(in, n)
	case in.sortIndex >= 0:
		return "promoted-max or the lack of quorum forbids it"
	}
	if list := s.sum(in, nil, in.promotion, in.sortIndex); len(list) > 0 {
		worst := slices.MinFunc(list, func(a, b Contribution) int { return cmp.Compare(a.Value, b.Value) })
		if worst.Kind != kindPromotion {
			return worst.phrase()
		}
	}
	switch {
	case !scored:
		return "its agent has set no promotion score"
	case score < 0:
		return fmt.Sprintf("its agent has set the promotion score %s", score)
	}
	return "a failure, a ticket or the lack of quorum keeps it unpromoted"
}
