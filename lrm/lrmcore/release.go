package lrmcore

import (
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
)

// Release is one resource to stop when everything has to go, after its users.
type Release struct {
	// Op is the stop.
	Op Op
	// Demote tells that a demotion is enough.
	Demote bool
	Users  []string
}

// Plan lists the active resources that a plan does not keep, and which of the others need each.
func (c *Core) Plan(p StopPlan) (out []Release) {
	names := slices.DeleteFunc(c.active.names(), func(n string) bool { return c.rule(p, n).Keep })
	users := c.users(names, p.Requires)
	stays := c.stays(names, users, func(n string) bool { return c.rule(p, n).Demote })
	for _, n := range names {
		a := c.active.m[n]
		if stays[n] && !a.promoted {
			continue
		}
		r := Release{Op: releaseOp(a.op), Demote: stays[n]}
		for _, u := range users[n] {
			if !stays[u] || c.active.m[u].promoted {
				r.Users = append(r.Users, u)
			}
		}
		out = append(out, r)
	}
	return out
}

// rule returns what a plan says of an active resource.
func (c *Core) rule(p StopPlan, name string) StopRule {
	a := c.active.m[name]
	return p.Rule(&a.op, a.promoted)
}

// users returns which of the active resources need each.
func (c *Core) users(names []string, requires func(string) []string) map[string][]string {
	users := map[string][]string{}
	if requires == nil {
		for _, used := range names {
			for _, user := range names {
				u, v := c.active.m[user], c.active.m[used]
				if user != used && v.ended != 0 && u.began >= v.ended {
					users[used] = append(users[used], user)
				}
			}
		}
		return users
	}
	instances := map[string][]string{}
	for _, n := range names {
		instances[cib.BaseID(n)] = append(instances[cib.BaseID(n)], n)
	}
	for _, user := range names {
		seen := map[string]bool{cib.BaseID(user): true}
		for next := requires(cib.BaseID(user)); len(next) > 0; {
			r := next[0]
			next = next[1:]
			if seen[r] {
				continue
			}
			seen[r] = true
			if len(instances[r]) == 0 { // what it needs in turn counts
				next = append(slices.Clone(next), requires(r)...)
			}
			for _, used := range instances[r] {
				// Start order breaks a circle that the configuration might hold.
				if c.active.m[user].began > c.active.m[used].began || !dependsOn(r, cib.BaseID(user), requires, map[string]bool{}) {
					users[used] = append(users[used], user)
				}
			}
		}
	}
	return users
}

// stays returns the resources that are demoted at most: those of which the rules
// say so, if nothing goes that they need.
func (c *Core) stays(names []string, users map[string][]string, demotes func(string) bool) map[string]bool {
	stays := map[string]bool{}
	var going []string
	for _, n := range names {
		if stays[n] = demotes(n) && !c.active.m[n].missing; !stays[n] {
			going = append(going, n)
		}
	}
	for len(going) > 0 {
		n := going[0]
		going = going[1:]
		for _, u := range users[n] {
			if stays[u] {
				stays[u] = false
				going = append(going, u)
			}
		}
	}
	return stays
}

// releaseOp is the stop of what an operation made active.
func releaseOp(op Op) Op {
	op.Params = withoutTimes(op.Params)
	op.Name, op.Interval, op.StartDelay, op.TransitionKey, op.Serial = "stop", 0, 0, "", 0
	op.Unrecorded, op.WithoutLease = nil, false
	return op
}

// ownDemotion tells the demotion of a release: no DC asked for it.
func ownDemotion(op *Op) bool { return op.Name == "demote" && op.TransitionKey == "" }

// dependsOn reports whether a resource needs another one, directly or not.
func dependsOn(user, used string, requires func(string) []string, seen map[string]bool) bool {
	seen[user] = true
	return slices.ContainsFunc(requires(user), func(r string) bool { return r == used || !seen[r] && dependsOn(r, used, requires, seen) })
}

// How a release of everything ended for one resource.
const (
	// ReleasedByStop is a stop by its agent, in time.
	ReleasedByStop = "stopped"
	// ReleasedByForce is a release by killing its processes, unmounting it or removing the address.
	ReleasedByForce = "released by force"
	// ReleasedByDemote is a demotion in time: it runs on, unpromoted, as
	// [StopRule.Demote] allows.
	ReleasedByDemote = "demoted"
	// NotReleased is a resource that may still be active.
	NotReleased = "not released"
)

// Released tells how one resource left this node.
type Released struct {
	Resource string
	// How is one of the constants above.
	How string
	// Reason says why it was not simply stopped.
	Reason string
	// Took counts from the beginning of the stop sequence.
	Took time.Duration
}

// ReleaseParallel is how many stops run at one time when everything has to go.
const ReleaseParallel = 32

// withoutTimes leaves out the meta attributes that belong to another operation.
func withoutTimes(params map[string]string) map[string]string {
	p := make(map[string]string, len(params))
	for k, v := range params {
		switch k {
		case "CRM_meta_timeout", "CRM_meta_interval", "CRM_meta_name", "CRM_meta_start_delay", CheckLevel, "CRM_meta_" + CheckLevel:
		default:
			p[k] = v
		}
	}
	return p
}
