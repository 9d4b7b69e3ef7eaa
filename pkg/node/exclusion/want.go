package exclusion

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/ccm/agree"
)

// Means are the timers of a node and its ways to enforce a deadline.
type Means struct {
	Timing agree.Timing
	// Watchdog tells that one is in use, Reset that the node can reset itself in any way.
	Watchdog, Reset bool
	// Release is release_timeout of ha.cf.
	Release time.Duration
}

// Situation is what, beside the rules, decides which terms a node wants.
type Situation struct {
	Means
	// Maintenance is that of the cluster or of the node, permanent or transient.
	Maintenance bool
	// Unhurried asks for enough time for all stop timeouts.
	Unhurried bool
	// Voters is the number of nodes and arbiters.
	Voters int
	// Running tells the primitives that are active on the node; nil stands for all.
	Running func(id string) bool
}

// Keeps is the hold of all resources, if none of them stops without quorum, else 0.
func (r *Rules) Keeps(s Situation) time.Duration {
	switch {
	case s.Maintenance || r.Policy == "freeze":
		return Kept
	case r.Policy == "ignore":
		return Ignored
	}
	return 0
}

// Want returns the terms that the configuration asks for. held lists the primitives that
// are, or are about to be, on the node in an exclusive role; it is called only if that matters.
func (r *Rules) Want(s Situation, held func() []string) Terms {
	var t Terms
	switch {
	case !r.Fencing || len(r.Resources) == 0:
	case r.Device && !s.Watchdog:
		t.Mode = ByDevice
	default:
		t.Mode = ByDeadline
	}
	keeps, unenforced := r.Keeps(s), t.Mode == ByDeadline && !s.Reset
	if quick := s.Timing.Quick.Takeover; quick > 0 && keeps == 0 && len(r.Quick) > 0 && r.MovesEarly(s.Voters) {
		t.Quick, t.QuickTakeover = r.Quick, quick
	}
	if keeps == 0 && !unenforced && !r.Varied && !s.Unhurried && r.Release == 0 && s.Release == 0 {
		return t
	}
	ids := held()
	times := r.releaseTimes(s, ids)
	t.Holds = map[string]time.Duration{}
	needed := r.KeptFor(s)
	for _, id := range ids {
		rule := r.Resources[id]
		if rule.ByStop {
			t.markByStop(id)
		}
		switch {
		case rule.Unmanaged, needed[id]:
			t.Holds[id] = Kept
		case rule.Serves && !s.Maintenance:
		case keeps != 0:
			t.Holds[id] = keeps
		case rule.Plain() || t.Mode == ByDevice:
		case unenforced:
			t.Holds[id] = Unbounded
		case times[id] > s.Timing.StopBound:
			t.Holds[id] = times[id] - s.Timing.StopBound
		}
	}
	if s.Watchdog {
		space(t.Holds, s.Timing.Watchdog)
	}
	return t
}

// KeptFor returns the primitives that stay because an unmanaged one on the node needs them.
func (r *Rules) KeptFor(s Situation) map[string]bool {
	needed := map[string]bool{}
	r.eachNeeded(func(id string) bool { return s.Running == nil || s.Running(id) }, func(id string) { needed[id] = true })
	return needed
}

// releaseTimes returns how long each primitive has from the end of the lease. What a
// resource needs stays as long as it does.
func (r *Rules) releaseTimes(s Situation, ids []string) map[string]time.Duration {
	least := time.Duration(0)
	if s.Unhurried {
		least = r.longestChain(ids) + maxReserve
	}
	times := map[string]time.Duration{}
	var raise func(id string, d time.Duration)
	raise = func(id string, d time.Duration) {
		if d > times[id] {
			times[id] = d
			for _, needed := range r.Requires[id] {
				raise(needed, d)
			}
		}
	}
	for _, id := range ids {
		if rule := r.Resources[id]; !rule.Plain() {
			raise(id, max(least, cmp.Or(rule.Release, r.Release, s.Release)))
		}
	}
	return times
}

// longestChain is how long stopping these primitives may take, dependants first.
func (r *Rules) longestChain(ids []string) time.Duration {
	total := map[string]time.Duration{}
	var longest func(ids []string) time.Duration
	longest = func(ids []string) (d time.Duration) {
		for _, id := range ids {
			if _, seen := total[id]; !seen {
				total[id] = 0 // ends a loop
				total[id] = cmp.Or(r.Resources[id].Stop, defaultTimeout) + r.Resources[id].Demote + longest(r.Requires[id])
			}
			d = max(d, total[id])
		}
		return d
	}
	return min(longest(ids), maxRelease)
}

// space lengthens holds until different deadlines are a watchdog period apart: the
// watchdog can be armed for the next one only when the one before has been met.
func space(holds map[string]time.Duration, period time.Duration) {
	spaced, last := map[time.Duration]time.Duration{}, time.Duration(0)
	for _, hold := range slices.Sorted(maps.Values(holds)) {
		if hold >= Unbounded {
			last = hold
		} else if hold > last {
			last = max(hold, last+period)
		}
		spaced[hold] = last
	}
	for id, hold := range holds {
		holds[id] = spaced[hold]
	}
}
