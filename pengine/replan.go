package pengine

import (
	"maps"
	"slices"
)

// adjustments are what a finished plan has shown to be needed, for the next plan from the same input.
type adjustments struct {
	bans []softBan
	// restarts are the ids of primaries whose restart is implied by an ordering.
	restarts map[string]bool
	// localOrders hold only on the source of their guest.
	localOrders map[guestOrder]bool
}

// trial plans again from the same input.
func (s *scheduler) trial(with adjustments) *scheduler {
	trial := newScheduler(s.root, s.now, s.opts)
	trial.adjusted = with
	trial.unpack()
	for _, b := range with.bans {
		trial.addLocation(&location{id: b.id, rsc: trial.rscByID[b.resource], role: b.role, nodes: []nodeWeight{{trial.byName[b.node], -Infinity}}})
	}
	trial.plan()
	return trial
}

// refined returns the plan with the adjustments that depend on which actions its orderings imply.
func (s *scheduler) refined() *scheduler {
	if !s.opts.LocalOnly {
		return s
	}
	for {
		with := s.adjusted
		with.restarts = s.impliedRestarts()
		if maps.Copy(with.restarts, s.adjusted.restarts); len(with.restarts) == len(s.adjusted.restarts) {
			return s.withLocalOrders()
		}
		s = s.trial(with)
	}
}

// impliedRestarts returns the primaries that an ordering restarts. That comes too late to plan their promotion,
// the notifications and the restart of their dependants, so their monitor would expect a role that they lack.
func (s *scheduler) impliedRestarts() map[string]bool {
	ids := map[string]bool{}
	for _, r := range s.all {
		if r.variant != primitiveVariant || r.role != rolePromoted || r.next != rolePromoted {
			continue
		}
		planned := func(task string) bool {
			return slices.ContainsFunc(r.actions, func(a *action) bool { return a.task == task && !a.is(aOptional) && a.is(aRunnable) })
		}
		if planned(tStart) && !planned(tPromote) {
			ids[r.id] = true
		}
	}
	return ids
}
