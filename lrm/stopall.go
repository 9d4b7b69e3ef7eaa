package lrm

import (
	"slices"
	"time"
)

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
