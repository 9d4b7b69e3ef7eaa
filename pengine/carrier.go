package pengine

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
)

// NoCarrierAttribute is the transient node attribute that lists the interfaces without
// carrier and the addresses that need them, as words INTERFACE:STATE:RESOURCE,RESOURCE.
// In state "unstable" the node receives none of them; in state "lost" they also leave it.
const NoCarrierAttribute = "no-carrier"

// carrierID begins the id of a location that comes from it; the interface follows.
const carrierID = "no carrier on "

// carrierBan keeps an address off a node.
type carrierBan struct {
	// id is that of the location, and names the reason.
	resource, node, id string
	// evicts says that the address is active there.
	evicts bool
	// waits says that the node would work, but is better used later.
	waits bool
	// role limits the ban to one role.
	role role
}

// followCarrier returns the plan that keeps addresses off nodes without carrier, as far
// as that stops or demotes nothing that this plan would run. Which nodes could take an
// address depends on every constraint of everything placed with it, so it is found by trial.
func (s *scheduler) followCarrier() *scheduler {
	for bans := s.carrierBans(); len(bans) > 0; {
		trial := newScheduler(s.root, s.now, s.opts)
		trial.unpack()
		for _, b := range bans {
			trial.addLocation(&location{id: b.id, rsc: trial.rscByID[b.resource], role: b.role, nodes: []nodeWeight{{trial.byName[b.node], -Infinity}}})
		}
		trial.plan()
		harmed := s.harmedBy(trial)
		if len(harmed) == 0 {
			trial.notePostponed(s, bans)
			return trial
		}
		bans = relax(bans, func(b carrierBan) bool { return harmed[s.rscByID[b.resource].top()] })
	}
	return s
}

// newScheduler begins a computation: the first one, or a trial.
func newScheduler(root *cib.Element, now time.Time, opts Options) *scheduler {
	return &scheduler{root: root, now: now, opts: opts, seenMsg: map[string]bool{}, nodeActions: map[string]*action{}}
}

func (s *scheduler) carrierBans() (bans []carrierBan) {
	for _, n := range s.nodes {
		if !n.canRun() {
			continue
		}
		bans = slices.Concat(bans, s.directorBans(n), s.notReadyBans(n))
		for word := range strings.FieldsSeq(n.attrs[NoCarrierAttribute]) {
			nic, rest, _ := strings.Cut(word, ":")
			state, ids, _ := strings.Cut(rest, ":")
			for id := range strings.SplitSeq(ids, ",") {
				r := s.rscByID[id]
				if r == nil || !r.is(rManaged) || r.top().isClone() {
					continue
				}
				// A failed address has to restart anyway, and its start could fail here. So has one that both
				// halves of a pair hold, and the clients use the half that has kept its network.
				if active := slices.Contains(r.running, n); !active || state == "lost" || r.is(rFailed) || len(r.running) > 1 {
					bans = append(bans, carrierBan{resource: id, node: n.uname, id: carrierID + nic, evicts: active})
				}
			}
		}
	}
	return slices.Concat(bans, s.staleBans(), s.replicaBans())
}

// relax drops at least one ban: the suspects first, and of those first the waits and then
// the evictions, so that an address with no better node stays where it is.
func relax(bans []carrierBan, suspect func(carrierBan) bool) []carrierBan {
	for _, drop := range []func(carrierBan) bool{
		func(b carrierBan) bool { return b.waits && suspect(b) },
		func(b carrierBan) bool { return b.evicts && suspect(b) },
		suspect,
		func(b carrierBan) bool { return b.waits },
		func(b carrierBan) bool { return b.evicts },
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
	for known := 0; known < len(harmed); {
		known = len(harmed)
		for _, c := range s.colocations {
			dependent, primary := c.dependent.top(), c.primary.top()
			if (harmed[dependent] || harmed[primary]) && (!primary.isClone() || primary.is(rPromotable)) {
				harmed[dependent], harmed[primary] = true, true
			}
		}
	}
	return harmed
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
