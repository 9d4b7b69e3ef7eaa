package lrm

import (
	"context"
	"slices"
	"sort"
	"time"
)

// How a release of everything ended for one resource.
const (
	// ReleasedByStop is a stop by its agent, in time.
	ReleasedByStop = "stopped"
	// ReleasedByForce is a release by killing its processes, unmounting it or removing the address.
	ReleasedByForce = "released by force"
	// ReleasedByDemote is a demotion in time: it runs on, unpromoted, as
	// [Config.Demotes] allows.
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

// StopAll stops everything active and managed by one deadline: dependants first, and in
// parallel what is independent (see [Config.Requires]). Operations under way other than
// stops are killed, those that wait are withdrawn, and until it returns only stops are
// accepted. At the deadline force is used on what is left. When ctx ends first, no further
// stop begins and nothing is forced.
// The answer is sorted by resource; what it lists as [NotReleased] may be active.
func (l *LRM) StopAll(ctx context.Context, deadline time.Time) (out []Released) {
	began, timeout := time.Now(), max(0, time.Until(deadline))+3*killWait
	plan := StopPlan{Requires: l.cfg.Requires, final: true, Rule: func(op *Op, _ bool) StopRule {
		return StopRule{Begin: began, Force: deadline, StopTimeout: timeout, DemoteTimeout: timeout,
			Keep:   l.cfg.Managed != nil && !l.cfg.Managed(op.Resource),
			Demote: l.cfg.Demotes != nil && l.cfg.Demotes(op.Resource)}
	}}
	over := make(chan struct{})
	l.post(func() {
		l.core.StopBy(plan, began)
		l.stopping = append(l.stopping, over)
	})
	select {
	case <-over:
	case <-ctx.Done():
	case <-l.gone:
	}
	l.ask(func() {
		out = l.core.Progress().Outcomes
		for _, name := range l.core.ToRelease(l.cfg.releaseRules()) {
			if !slices.ContainsFunc(out, func(r Released) bool { return r.Resource == name }) {
				out = append(out, Released{Resource: name, How: NotReleased, Reason: "its stop did not end in time", Took: time.Since(began)})
			}
		}
		l.core.Resume(AddressesWait)
		l.step()
	})
	sort.Slice(out, func(i, j int) bool { return out[i].Resource < out[j].Resource })
	return out
}

// StopBy is [Core.StopBy].
func (l *LRM) StopBy(plan StopPlan) {
	l.post(func() { l.core.StopBy(plan, time.Now()); l.step() })
}

// Resume is [Core.Resume].
func (l *LRM) Resume(addresses AddressFate) {
	l.post(func() { l.core.Resume(addresses); l.step() })
}

// Progress is [Core.Progress]. Results that nobody has read yet count as work that is
// overdue.
func (l *LRM) Progress() (p Progress) {
	l.ask(func() {
		if p = l.core.Progress(); len(l.outbox) > 0 {
			p.Busy, p.Overdue = true, true
		}
	})
	return p
}

// step carries out what the stop sequence wants.
func (l *LRM) step() {
	kill, force := l.core.Step(time.Now())
	for _, id := range kill {
		if f := l.flight[id]; f != nil {
			f.cancel(errCut)
		}
	}
	for _, op := range force {
		go func() {
			check := l.force(l.open, op)
			l.post(func() { l.core.Forced(check, time.Now()) })
		}()
	}
	s := l.core.seq
	l.deadlineRuns.Store(s != nil && slices.ContainsFunc(s.items, func(it *stopItem) bool { return !it.done && s.hurried(it) }))
	if s == nil || !slices.ContainsFunc(s.items, func(it *stopItem) bool { return !it.done }) {
		l.reloadIfOwed()
		for _, over := range l.stopping {
			close(over)
		}
		l.stopping = nil
	}
}

// releaseParallel is how many stops run at one time when everything has to go.
const releaseParallel = 32

// withoutTimes leaves out the meta attributes that belong to another operation.
func withoutTimes(params map[string]string) map[string]string {
	p := make(map[string]string, len(params))
	for k, v := range params {
		switch k {
		case "CRM_meta_timeout", "CRM_meta_interval", "CRM_meta_name", "CRM_meta_start_delay", checkLevel, "CRM_meta_" + checkLevel:
		default:
			p[k] = v
		}
	}
	return p
}
