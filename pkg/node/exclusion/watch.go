package exclusion

import (
	"math"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
)

// Sight is what the guard sees. Times are nanoseconds of one clock.
type Sight struct {
	Now int64
	// LeaseEnd is the end of the lease, 0 if there has been none.
	LeaseEnd int64
	// Pulse is when the daemon last showed that it follows the plan.
	Pulse int64
	// Late tells that the guard itself was not running when it should have been.
	Late bool
	// Held is what the journal lists.
	Held []lrmcore.Leftover
}

// Verdict is what the guard has to do.
type Verdict struct {
	// Withdraw are addresses to remove, and Kill services whose processes are killed, at
	// once: their deadline has passed.
	Withdraw, Kill []lrmcore.Op
	// Hung tells that a live daemon is killed, and the guard stops the resources.
	Hung bool
	// Reset names the resources for which the machine is reset.
	Reset []string
	// PetUntil is the last moment at which the watchdog may be petted without a quorum.
	PetUntil int64
	// Next is when to look again at the latest.
	Next int64
}

// Watch is the guard's memory. The zero value is ready to use.
type Watch struct {
	woke int64 // the last late look
	// missed are the resources that were there at their deadline. A lease that comes back
	// does not excuse them: another node may have taken over.
	missed map[string]*miss
	// removed are the quick addresses that were withdrawn for the lease that ends at removedFor.
	removed    map[string]bool
	removedFor int64
}

type miss struct {
	key      string // of the operation that the journal had
	leaseEnd int64
	resetAt  int64 // Never once it is settled
	chances  int   // how often a freeze of the machine may still postpone the reset
}

const maxChances = 3

// Never is a time that does not come.
const Never = math.MaxInt64

// addressGrace is how long a daemon that held only addresses may stay silent after they
// were removed: on a busy machine it may just not get a processor.
const addressGrace = 2 * time.Second

// Pending reports whether a reset is yet to be decided.
func (w *Watch) Pending() bool {
	for _, m := range w.missed {
		if m.resetAt != Never {
			return true
		}
	}
	return false
}

// LeaseEnd returns the end of the lease from which the guard's stops count: the given one,
// or an earlier one whose deadline was missed.
func (w *Watch) LeaseEnd(latest int64) int64 {
	for _, m := range w.missed {
		if m.resetAt != Never {
			latest = min(latest, m.leaseEnd)
		}
	}
	return latest
}

// Withdrawn notes that an address of a verdict was removed.
func (w *Watch) Withdrawn(resource string) {
	if m := w.missed[resource]; m != nil {
		m.resetAt = Never
	}
}

// Look decides what the guard does now.
func (w *Watch) Look(p *Plan, s Sight) Verdict {
	v := Verdict{PetUntil: Never, Next: Never}
	reached := func(t int64) bool {
		if t > s.Now {
			v.Next = min(v.Next, t)
		}
		return t <= s.Now
	}
	if s.Late {
		w.woke = s.Now
	}
	expired := s.LeaseEnd != 0 && reached(s.LeaseEnd)
	alive := max(s.LeaseEnd, s.Pulse, w.woke)
	patience := int64(max(p.Bound/2, min(2*p.Bound/3, 250*time.Millisecond)))
	before := w.missed
	w.missed = map[string]*miss{}
	if w.removed == nil || w.removedFor != s.LeaseEnd {
		w.removed, w.removedFor = map[string]bool{}, s.LeaseEnd
	}
	for _, l := range p.Goes(s.Held) {
		name, t := l.Op.Resource, p.Times(&l.Op, l.Promoted)
		at := func(d time.Duration) int64 { return s.LeaseEnd + int64(d) }
		// A quick address must not cost the services their node: nothing is killed or reset for it before the long deadline.
		if t.Quick && l.Active && s.LeaseEnd != 0 && reached(at(-p.Lead.Deadline)) && !w.removed[name] {
			v.Withdraw, w.removed[name] = append(v.Withdraw, l.Op), true
		}
		if t.Serves { // the kernel removes the address of a hung daemon, and its guard the rest
			v.Hung = (expired || s.LeaseEnd == 0 && s.Pulse != 0) && reached(alive+int64(p.Bound+addressGrace)) || v.Hung
			continue
		}
		switch {
		case !expired:
		case t.Address && (!l.InFlight || l.Op.Name == "stop"), t.Deadline == 0:
			v.Hung = reached(max(alive, at(max(t.Begin, t.Deadline)))+int64(addressGrace)) || v.Hung
		default:
			// A daemon is hung if it stays silent for longer than the patience, or if it has not been
			// heard since force was due and half of the time that force has is over.
			v.Hung = reached(alive+patience) || alive < at(t.Force) && reached(at((t.Force+t.Deadline)/2)) || v.Hung
		}
		if t.Deadline == 0 || !l.Active {
			continue
		}
		m := before[name]
		if m != nil && m.leaseEnd != s.LeaseEnd && (m.resetAt == Never || m.key != l.Op.TransitionKey && l.Op.Name != "stop") {
			m = nil // started anew under a later lease
		}
		if m == nil && expired && reached(at(t.Deadline)) {
			m = &miss{key: l.Op.TransitionKey, leaseEnd: s.LeaseEnd, resetAt: at(t.Deadline + p.Grace)}
			if t.Address {
				v.Withdraw, m.resetAt = append(v.Withdraw, l.Op), max(m.resetAt, s.Now+1)
			}
			if !t.Address || l.InFlight {
				v.Kill = append(v.Kill, l.Op)
			}
			// Force has had no chance yet. But while a reset can still be in time, only a kill may take its place.
			if w.woke > at(t.Force) && (w.woke > at(t.Deadline+p.Grace) || t.Address || endsByKill(&l.Op)) {
				m.chances = maxChances
			}
		}
		if chance := w.woke + int64(max(p.Bound, time.Second)); m != nil && m.chances > 0 && m.resetAt < chance {
			m.resetAt, m.chances = chance, m.chances-1
		}
		if m != nil {
			if w.missed[name] = m; reached(m.resetAt) {
				v.Reset, m.resetAt = append(v.Reset, name), Never
			}
			if m.resetAt != Never { // if it missed a new start, it would take the next stop for that of the old resource
				reached(s.Now + int64(p.Pulse()))
			}
			if !expired && !t.Address && m.resetAt != Never { // only a check of the resource averts the reset
				v.Hung = reached(max(s.Pulse, w.woke)+patience) || v.Hung
			}
		}
		switch {
		case s.LeaseEnd == 0, t.Address && m != nil && m.resetAt == Never:
		case m != nil:
			v.PetUntil = 0
		default:
			v.PetUntil = min(v.PetUntil, at(t.Deadline-p.Watchdog))
		}
	}
	return v
}
