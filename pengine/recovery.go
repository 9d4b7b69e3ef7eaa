package pengine

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
)

// AutoRecoveryOption is the cluster option under which a resource without a migration-threshold leaves
// a node where it keeps crashing, and is tried again when it has failed on every node.
const AutoRecoveryOption = "auto-recovery"

// CrashesPrefix begins a node attribute that is named like a fail count, and has the value of [CountCrash].
const CrashesPrefix = "#crashes-"

const (
	crashLimit  = 3
	crashWindow = 10 * time.Minute
	// retryPause is the least time between two attempts on one node at a resource that can run nowhere.
	retryPause = 30 * time.Second
)

// crashedID is the id of a location that keeps a resource off a node where it has reached crashLimit.
const crashedID = "it has crashed there 3 times in 10 minutes (quorate resource retry forgets that)"

// CountCrash adds a failed monitor to the times of the recent ones. A full list stays as it is until the next
// crash, which begins a new one: a resource that had to return to the node gets all its attempts again.
func CountCrash(times string, now time.Time) string {
	list := strings.Fields(times)
	if len(list) >= crashLimit {
		list = nil
	}
	list = slices.DeleteFunc(list, func(t string) bool { return now.Sub(time.Unix(parseInt(t), 0)) > crashWindow })
	return strings.Join(append(list, strconv.FormatInt(now.Unix(), 10)), " ")
}

func (s *scheduler) recovers(r *resource) bool {
	return s.cfg.autoRecovery && r.variant == primitiveVariant && r.meta["migration-threshold"] == "" && r.is(rManaged) && !r.is(rOrphan)
}

// AutoRecovers reports whether [AutoRecoveryOption] applies to a primitive.
func (r Resource) AutoRecovers() bool { return r.s.recovers(r.r) }

// crashBans keeps resources off a node where they have kept crashing, unless they work there now.
// The instance of a clone has nowhere to go, so what is placed with it leaves instead.
func (s *scheduler) crashBans(n *node) (bans []softBan) {
	for name, value := range n.attrs {
		if !strings.HasPrefix(name, CrashesPrefix) {
			continue
		}
		times := strings.Fields(value)
		instances := slices.DeleteFunc(slices.Clone(s.all), func(r *resource) bool { return !s.failAttr(r, CrashesPrefix, name) || !s.recovers(r) })
		if len(times) < crashLimit || !slices.ContainsFunc(instances, func(r *resource) bool { return r.assigned != nil }) {
			continue
		}
		works := slices.ContainsFunc(instances, func(r *resource) bool { return r.healthyOn(n) })
		for _, r := range s.singlesWith(instances[0].top()) {
			if works && !r.runsOnlyOff(n) {
				continue
			}
			ban := softBan{resource: r.id, node: n.uname, id: crashedID, since: parseInt(times[len(times)-1])}
			if s.wouldInterrupt(r, n) {
				ban.since = 1 // when no node is better, the next attempt is here
			}
			bans = append(bans, ban)
		}
	}
	slices.SortFunc(bans, func(a, b softBan) int {
		return cmp.Or(cmp.Compare(a.resource, b.resource), cmp.Compare(a.since, b.since))
	})
	return bans
}

// KeptCrashing reports whether a resource avoids a node because it has reached the limit of crashes there.
func (r Resource) KeptCrashing(nodeName string) bool {
	n := r.s.byName[nodeName]
	if n == nil {
		return false
	}
	for name, times := range n.attrs {
		if r.s.failAttr(r.r, CrashesPrefix, name) && len(strings.Fields(times)) >= crashLimit {
			return r.s.recovers(r.r) && !r.r.top().isClone() && !slices.Contains(r.r.running, n)
		}
	}
	return false
}

// singlesWith returns a top-level resource itself, or for a clone without roles those that must run with it.
func (s *scheduler) singlesWith(top *resource) (out []*resource) {
	if !top.isClone() {
		return []*resource{top}
	}
	for _, c := range s.colocations {
		if d := c.dependent.top(); c.primary.top() == top && c.score >= Infinity && !top.is(rPromotable) && !d.isClone() {
			out = append(out, d)
		}
	}
	return out
}

// wouldInterrupt reports whether something that works on a node would have to move with a top-level resource.
// The addresses of its own group do not count, because they serve nobody without it.
func (s *scheduler) wouldInterrupt(top *resource, n *node) bool {
	tied := s.withColocated(map[*resource]bool{top: true})
	return slices.ContainsFunc(n.running, func(r *resource) bool {
		return tied[r.top()] && r.healthyOn(n) && (!r.top().isClone() || r.role == rolePromoted) && (r.top() != top || !isAddressAgent(r.typ))
	})
}

// recoverable returns the instances of each primitive that has failed somewhere and is wanted.
// It must be called before the assignment, after which a disabled resource looks like one without a node.
func (s *scheduler) recoverable() (out [][]*resource) {
	if !s.cfg.autoRecovery || s.cfg.stopAll {
		return nil
	}
	at := map[string]int{}
	for _, r := range s.all {
		if !s.recovers(r) || !slices.ContainsFunc(s.nodes, func(n *node) bool { count, _ := s.failCount(n, r, true, nil); return count > 0 }) {
			continue
		}
		id := r.id
		if !r.is(rUnique) {
			id = cib.BaseID(id)
		}
		if _, seen := at[id]; !seen {
			at[id], out = len(out), append(out, nil)
		}
		out[at[id]] = append(out[at[id]], r)
	}
	return slices.DeleteFunc(out, func(instances []*resource) bool {
		return slices.ContainsFunc(instances, func(r *resource) bool { return r.next == roleStopped })
	})
}

// retryUnplaced forgets one node's failures of each such primitive that has got no node, so that the next plan tries it there.
// The nodes take turns, unless that would move a working service again and again.
func (s *scheduler) retryUnplaced(candidates [][]*resource) {
	for _, instances := range candidates {
		if slices.ContainsFunc(instances, func(r *resource) bool { return r.assigned != nil }) {
			continue
		}
		if slices.ContainsFunc(instances, func(r *resource) bool { return len(r.running) > 0 }) {
			s.noteChange(s.now.Add(5 * time.Second)) // no plan follows a stop that succeeds
			continue
		}
		r := instances[0]
		var next *node
		var failed time.Time
		for _, n := range s.nodes {
			count, last := s.failCount(n, r, true, nil)
			if count == 0 || !n.canRun() {
				continue
			}
			if s.wouldInterrupt(r.top(), n) {
				next, failed = n, last
				break
			}
			if next == nil || last.Before(failed) {
				next, failed = n, last
			}
		}
		if due := failed.Add(retryPause); next != nil && s.now.Before(due) {
			s.noteChange(due)
		} else if next != nil {
			s.clearFailCount(r, next, "no other node can run it")
		}
	}
}
