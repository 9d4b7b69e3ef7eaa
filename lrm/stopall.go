package lrm

import (
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
)

// StopBy is [lrmcore.Core.StopBy].
func (l *LRM) StopBy(plan lrmcore.StopPlan) {
	l.post(func() { l.core.StopBy(plan, time.Now()); l.step() })
}

// Resume is [lrmcore.Core.Resume].
func (l *LRM) Resume(addresses lrmcore.AddressFate) {
	l.post(func() { l.core.Resume(addresses); l.step() })
}

// Progress is [lrmcore.Core.Progress]. Results that nobody has read yet count as work that is
// overdue.
func (l *LRM) Progress() (p lrmcore.Progress) {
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
	l.deadlineRuns.Store(l.core.DeadlineRuns())
}
