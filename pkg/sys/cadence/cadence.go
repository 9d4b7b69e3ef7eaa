// Package cadence keeps the wake-ups of an idle process few and cheap. Waking it costs more than
// most checks do, so periodic checks wait with [Next] and share a wake-up, if possible that of a
// heartbeat ([Pulse]). Until [Enable] is called all timers are the runtime's, which tests can make virtual.
package cadence

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Until returns the time until the clock next shows a multiple of the period. It is positive and at most the period.
func Until(period time.Duration) time.Duration {
	now := time.Now()
	return period - now.Sub(now.Truncate(period))
}

// Next is [After] for the time that [Until] returns.
func Next(period time.Duration) <-chan struct{} { return After(Until(period)) }

// After returns a channel that is closed after d, or later by the slack given to [Enable].
func After(d time.Duration) <-chan struct{} {
	if s := shared.Load(); s != nil && d > 0 {
		return s.at(time.Now().Add(d))
	}
	c := make(chan struct{})
	time.AfterFunc(d, func() { close(c) })
	return c
}

// Enable gives the process the kernel's timers from now on, see [Timer]. A check that is due waits
// for the next [Pulse], but no longer than slack. After an error, the timers remain the runtime's.
func Enable(slack time.Duration) error {
	s, err := newSchedule(slack)
	if err == nil {
		shared.Store(s)
		go s.run()
	}
	return err
}

// Pulse tells that the process is awake anyway, and releases the checks that are due. It does not block.
func Pulse() {
	if s := shared.Load(); s != nil {
		s.release(time.Now())
	}
}

// shared is nil until Enable.
var shared atomic.Pointer[schedule]

// schedule has the moments for which somebody waits.
type schedule struct {
	slack time.Duration
	timer *Timer // for the first moment, if no pulse comes

	mu      sync.Mutex
	moments []moment // the earliest first
}

type moment struct {
	due  time.Time
	come chan struct{}
}

// together is how far apart two readings of the same whole second may be.
const together = time.Millisecond

func newSchedule(slack time.Duration) (*schedule, error) {
	timer, err := newKernelTimer()
	return &schedule{slack: slack, timer: timer}, err
}

func (s *schedule) run() {
	for now := range s.timer.C {
		s.release(now)
	}
}

func (s *schedule) at(due time.Time) <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	i, _ := slices.BinarySearchFunc(s.moments, due, func(m moment, t time.Time) int { return m.due.Compare(t) })
	if i == len(s.moments) || s.moments[i].due.Sub(due) > together {
		s.moments = slices.Insert(s.moments, i, moment{due.Add(together / 2), make(chan struct{})})
		s.arm()
	}
	return s.moments[i].come
}

func (s *schedule) release(now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.moments) > 0 && !now.Before(s.moments[0].due) {
		close(s.moments[0].come)
		s.moments = slices.Delete(s.moments, 0, 1)
	}
	s.arm()
}

// arm sets the timer. The lock is held.
func (s *schedule) arm() {
	if len(s.moments) > 0 {
		s.timer.Reset(time.Until(s.moments[0].due) + s.slack)
	}
}
