package pengine

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
)

// A primary that has crashed may come back with less than its replicas have, and they would copy that.
// Its agent's score does not tell, so the role goes to a replica first.

// NotReplicatingPrefix and a resource name the transient attribute of a node whose readiness
// checks have found that its replica does not replicate. The value is the Unix time of that finding.
const NotReplicatingPrefix = "#not-replicating-"

// ReplicationGrace is how long the link of a replica has been down before it counts as not replicating.
const ReplicationGrace = 30 * time.Second

// longestRecovery is how long after a failure of the primary a lost link is put down to that.
const longestRecovery = 10 * time.Minute

// The ids of the locations that a succession adds.
const (
	successorFirstID = "a replica is promoted first"
	notReplicatingID = "it does not replicate"
)

// durableAgents are known to find all their committed data again after a crash. A replica may have less.
var durableAgents = []string{"pgsqlms", "pgsql", "postgres", "mysql", "mariadb", "galera", "db2", "drbd", "SAPHana", "SAPHanaController", "sg_persist", "mpathpersist"}

// mayLoseData reports whether a promotable clone has none of these.
func (r *resource) mayLoseData() bool {
	return !slices.Contains(durableAgents, r.typ) && !slices.ContainsFunc(r.children, func(c *resource) bool { return !c.mayLoseData() })
}

// withSuccessors returns the plan in which a clone without a working primary promotes a running replica before
// it starts any other instance. That holds however the primary was lost, and whatever is preferred.
func (s *scheduler) withSuccessors() *scheduler {
	if !s.opts.LocalOnly {
		return s
	}
	var stale, waiting, doubtful []softBan
	for _, clone := range s.resources {
		if clone.is(rPromotable) && clone.is(rManaged) && clone.mayLoseData() {
			starts, roles := s.successionBans(clone)
			stale, waiting, doubtful = append(stale, s.staleReplicaBans(clone)...), append(waiting, starts...), append(doubtful, roles...)
		}
	}
	s = s.withBansWhile(stale, func(_, _ *resource) bool { return true })
	promotes := func(_, clone *resource) bool { return clone.state(false) == rolePromoted }
	return s.withBansWhile(waiting, promotes).withBansWhile(doubtful, promotes)
}

// successionBans applies if no primary works and a replica does. It holds back the instances that would start,
// and keeps the role from those that may not have copied the last primary yet: one that is starting, or an earlier primary.
func (s *scheduler) successionBans(clone *resource) (starts, roles []softBan) {
	hasReplica := false
	for _, c := range clone.children {
		switch n := c.nextNode(); {
		case c.state(true) == rolePromoted && slices.ContainsFunc(s.nodes, func(n *node) bool { return n.online && !n.unclean && c.keepsRunningOn(n) }):
			return nil, nil
		case n == nil:
		case c.keepsRunningOn(n):
			hasReplica = hasReplica || !c.isStarting()
			if c.isStarting() || primaryHasFailed(clone, n) {
				roles = append(roles, softBan{resource: clone.id, node: n.uname, id: successorFirstID, role: rolePromoted})
			}
		default:
			starts = append(starts, softBan{resource: clone.id, node: n.uname, id: successorFirstID})
		}
	}
	if !hasReplica {
		return nil, nil
	}
	return starts, roles
}

// keepsRunningOn is healthyOn, but also true after a failure that on-fail answers without a stop.
func (r *resource) keepsRunningOn(n *node) bool {
	if len(r.children) > 0 {
		return !slices.ContainsFunc(r.children, func(c *resource) bool { return !c.keepsRunningOn(n) })
	}
	return !(r.is(rFailed) && r.is(rStop)) && slices.Contains(r.running, n)
}

// staleReplicaBans keeps the role from the replicas that do not replicate, as long as there is any other instance.
func (s *scheduler) staleReplicaBans(clone *resource) (bans []softBan) {
	others := false
	for _, c := range clone.children {
		if n := c.nextNode(); n != nil && c.state(true) != rolePromoted && s.stoppedReplicating(c, n) {
			bans = append(bans, softBan{resource: clone.id, node: n.uname, id: notReplicatingID, role: rolePromoted})
		} else {
			others = others || n != nil
		}
	}
	if !others {
		return nil
	}
	return bans
}

// stoppedReplicating reports whether a replica has lost its link to a primary that was still working.
// Every replica loses the link to one that has crashed, and may notice that before the primary's monitor does.
func (s *scheduler) stoppedReplicating(r *resource, n *node) bool {
	if len(r.children) > 0 {
		return slices.ContainsFunc(r.children, func(c *resource) bool { return s.stoppedReplicating(c, n) })
	}
	found, reported := n.attrs[NotReplicatingPrefix+cib.BaseID(r.id)]
	var worked time.Time
	for _, other := range s.nodes {
		if t := r.workedAsPrimary(other); t.After(worked) {
			worked = t
		}
	}
	linkLost := time.Unix(parseInt(found), 0).Add(-ReplicationGrace)
	return reported && (linkLost.Before(worked) || linkLost.After(worked.Add(longestRecovery)))
}

// workedAsPrimary returns when a primary that has failed on a node last passed its monitor there, or the zero time.
// The history cannot tell, because the failure of the demotion replaces that of the monitor.
func (r *resource) workedAsPrimary(n *node) (at time.Time) {
	for _, c := range r.children {
		if at = c.workedAsPrimary(n); !at.IsZero() {
			return at
		}
	}
	for _, op := range r.opsXML {
		interval := parseInterval(op)
		if failed := parseInt(n.attrs[fmt.Sprintf("last-failure-%s#monitor_%d", cib.BaseID(r.id), interval)]); failed > 0 && parseRole(op.Get("role")) == rolePromoted {
			return time.UnixMilli(failed*1000 - interval)
		}
	}
	return at
}

// primaryHasFailed reports whether a primary has failed on a node, and no move has asked for that node.
func primaryHasFailed(clone *resource, n *node) bool {
	return clone.mayLoseData() && !clone.workedAsPrimary(n).IsZero() &&
		!slices.ContainsFunc(clone.locations, func(l *location) bool { return l.scoreOn(n) >= Infinity })
}
