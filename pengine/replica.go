package pengine

import (
	"slices"

	"github.com/quorate/quorate/cib"
)

// replicaID is the id of a location that keeps a replica from being promoted before it is up to date.
const replicaID = "not known to be up to date"

// leastCurrentScore is the lowest promotion score by which the built-in postgres and drbd say that data is current.
const leastCurrentScore = 2

// withReplicaBans returns the plan that promotes no replica with old data. Unlike other soft bans, these hold
// even if a dependant then cannot run. They are dropped only for a clone that would have no primary.
func (s *scheduler) withReplicaBans() *scheduler {
	return s.withBansWhile(slices.Concat(s.replicaBans(), s.unreadyReplicaBans()), func(before, after *resource) bool { return after.plannedRoles() >= before.plannedRoles() })
}

// withBansWhile returns the plan that also follows the bans of each resource whose outcome stays acceptable.
func (s *scheduler) withBansWhile(bans []softBan, acceptable func(before, after *resource) bool) *scheduler {
	for len(bans) > 0 {
		trial, all := s.trial(adjustments{bans: slices.Concat(s.adjusted.bans, bans)}), len(bans)
		bans = slices.DeleteFunc(bans, func(b softBan) bool { return !acceptable(s.rscByID[b.resource], trial.rscByID[b.resource]) })
		if len(bans) == all {
			return trial
		}
	}
	return s
}

// replicaBans keeps the promoted role from a replica that has not started or not caught up, while
// another one has. A preference, as that of a move, outweighs the agent's score, and would else take
// the role from a working primary whenever the preferred node returns with old data.
func (s *scheduler) replicaBans() (bans []softBan) {
	for _, clone := range s.resources {
		if !clone.is(rPromotable) || !clone.is(rManaged) || !slices.ContainsFunc(clone.children, (*resource).promotesReplica) {
			continue
		}
		current := func(n *node) bool {
			return slices.ContainsFunc(clone.children, func(r *resource) bool {
				return slices.Contains(r.running, n) && n.canRun() &&
					(r.role == rolePromoted || parseScore(n.attrs["master-"+cib.BaseID(r.id)]) >= leastCurrentScore)
			})
		}
		if !slices.ContainsFunc(s.nodes, current) {
			continue
		}
		for _, n := range s.nodes {
			if n.canRun() && !current(n) {
				bans = append(bans, softBan{resource: clone.id, node: n.uname, id: replicaID, role: rolePromoted})
			}
		}
	}
	return bans
}

// promotesReplica reports whether the plan newly promotes this instance of such an agent.
func (r *resource) promotesReplica() bool {
	return r.provider == "quorate" && (r.typ == "postgres" || r.typ == "drbd") && !r.is(rUnique) &&
		r.next == rolePromoted && (r.role != rolePromoted || !slices.Contains(r.running, r.assigned))
}

// unreadyReplicaBans does the like for other agents, whose scores tell less: a healthy primary keeps its role
// from an instance that has yet to start or recover, or that the agent rates as unfit or, unlike the primary, not at all.
func (s *scheduler) unreadyReplicaBans() (bans []softBan) {
	for _, clone := range s.resources {
		if !s.opts.LocalOnly || !clone.is(rPromotable) || !clone.is(rManaged) {
			continue
		}
		i := slices.IndexFunc(clone.children, (*resource).isDisplaced)
		if i < 0 {
			continue
		}
		own, rated := s.promotionScore(clone.children[i], clone.children[i].nextNode())
		for _, c := range clone.children {
			n := c.nextNode()
			if n == nil || c.state(true) == rolePromoted {
				continue
			}
			if score, set := s.promotionScore(c, n); !c.healthyOn(n) || c.isStarting() || rated && own >= 0 && (!set || score < 0) {
				bans = append(bans, softBan{resource: clone.id, node: n.uname, id: replicaID, role: rolePromoted})
			}
		}
	}
	return bans
}

func (r *resource) isStarting() bool {
	return r.is(rStartPending) || slices.ContainsFunc(r.children, (*resource).isStarting)
}
