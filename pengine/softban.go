package pengine

import (
	"math"
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
)

// softBan keeps a resource off a node that is unfit for it, unless less would then run.
type softBan struct {
	// id is that of the location, and names the reason.
	resource, node, id string
	// evicts says that the resource is active there.
	evicts bool
	// waits says that the node would work, but is better used later.
	waits bool
	// yields says that any other ban matters more.
	yields bool
	// role limits the ban to one role.
	role role
	// since is the Unix time of the failure behind the ban, if there is one.
	since int64
}

// applySoftBans returns the plan that follows the soft bans, as far as that stops or demotes
// nothing that this plan would run. Which nodes could take a resource depends on every
// constraint of everything placed with it, so it is found by trial.
func (s *scheduler) applySoftBans() *scheduler {
	s = s.withReplicaBans().withSuccessors()
	for bans := s.softBans(); len(bans) > 0; {
		trial := s.trial(adjustments{bans: slices.Concat(s.adjusted.bans, bans)})
		harmed := s.harmedBy(trial)
		if len(harmed) == 0 {
			trial = trial.refined()
			trial.notePostponed(s, bans)
			return trial
		}
		bans = relax(bans, func(b softBan) bool { return harmed[s.rscByID[b.resource].top()] })
	}
	return s.refined()
}

// newScheduler begins a computation: the first one, or a trial.
func newScheduler(root *cib.Element, now time.Time, opts Options) *scheduler {
	return &scheduler{root: root, now: now, opts: opts, seenMsg: map[string]bool{}, nodeActions: map[string]*action{}}
}

func (s *scheduler) softBans() (bans []softBan) {
	for _, n := range s.nodes {
		if n.canRun() {
			bans = slices.Concat(bans, s.directorBans(n), s.notReadyBans(n), s.carrierBans(n), s.noPathBans(n), s.obstacleBans(n), s.crashBans(n))
		}
	}
	return slices.Concat(bans, s.staleBans(), s.failedPromotionBans())
}

// relax drops at least one ban: the suspects first, and of those first the oldest failure, the yielding ones,
// the waits and then the evictions, so that an address with no better node stays where it is.
func relax(bans []softBan, suspect func(softBan) bool) []softBan {
	oldest := int64(math.MaxInt64)
	for _, b := range bans {
		if b.since > 0 && suspect(b) {
			oldest = min(oldest, b.since)
		}
	}
	for _, drop := range []func(softBan) bool{
		func(b softBan) bool { return b.since == oldest && suspect(b) },
		func(b softBan) bool { return b.yields && suspect(b) },
		func(b softBan) bool { return b.waits && suspect(b) },
		func(b softBan) bool { return b.evicts && suspect(b) },
		suspect,
		func(b softBan) bool { return b.yields },
		func(b softBan) bool { return b.waits },
		func(b softBan) bool { return b.evicts },
	} {
		if slices.ContainsFunc(bans, drop) {
			return slices.DeleteFunc(bans, drop)
		}
	}
	return nil
}

// harmedBy returns the top-level resources of which less would run under the trial, with
// those that are colocated with them. A clone that runs everywhere ties nothing together.
func (s *scheduler) harmedBy(trial *scheduler) map[*resource]bool {
	harmed := map[*resource]bool{}
	for _, r := range s.resources {
		if other := trial.rscByID[r.id]; other != nil && other.plannedRoles() < r.plannedRoles() {
			harmed[r] = true
		}
	}
	return s.withColocated(harmed)
}

// withColocated adds to a set of top-level resources those that are colocated with them.
func (s *scheduler) withColocated(set map[*resource]bool) map[*resource]bool {
	for known := 0; known < len(set); {
		known = len(set)
		for _, c := range s.colocations {
			dependent, primary := c.dependent.top(), c.primary.top()
			if (set[dependent] || set[primary]) && (!primary.isClone() || primary.is(rPromotable)) {
				set[dependent], set[primary] = true, true
			}
		}
	}
	return set
}

// plannedRoles counts the primitives that are to run, promoted ones twice.
func (r *resource) plannedRoles() (n int) {
	for _, c := range r.children {
		n += c.plannedRoles()
	}
	switch {
	case r.variant != primitiveVariant || r.assigned == nil || r.next == roleStopped:
		return n
	case r.next == rolePromoted:
		return 2
	}
	return 1
}
