package exclusion

import (
	"cmp"
	"reflect"
	"slices"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
)

// Plan says what a node does with each resource when its lease ends. The guard reads it
// from a file, and a restarted daemon inherits it. It is never modified.
type Plan struct {
	// Terms are the deadlines in force.
	Terms     Terms               `json:"terms"`
	Resources map[string]Rule     `json:"resources,omitempty"`
	Requires  map[string][]string `json:"requires"`
	// KeepShared leaves running what no other node could take over; Demote is
	// no-quorum-policy=demote.
	KeepShared bool `json:"keep_shared,omitempty"`
	Demote     bool `json:"demote,omitempty"`
	// Maintenance is that of the [Situation].
	Maintenance bool `json:"maintenance,omitempty"`
	// Bound is the stop bound. Patience is the time from the end of the lease until the
	// node has been without quorum for deadtime. Grace is how long after a deadline a
	// reset is still in time. Watchdog is its period, 0 without one.
	Bound    time.Duration `json:"bound"`
	Patience time.Duration `json:"patience"`
	Grace    time.Duration `json:"grace"`
	Watchdog time.Duration `json:"watchdog,omitempty"`
	Lead     Lead          `json:"lead,omitzero"`
}

// Plan returns the plan of a node that has these terms in force.
func (r *Rules) Plan(s Situation, t Terms) *Plan {
	p := &Plan{Terms: Terms{Mode: t.Mode, Holds: t.Holds, ByStop: t.ByStop, Quick: t.Quick, QuickTakeover: t.QuickTakeover}, Resources: r.Resources, Requires: r.Requires, KeepShared: r.Keeps(s) != 0, Demote: r.Policy == "demote",
		Maintenance: s.Maintenance, Bound: s.Timing.StopBound, Patience: s.Timing.Deadtime + s.Timing.Beat - s.Timing.Lease, Grace: s.Timing.Slack() / 2,
		Lead: leadOf(t, s.Timing.Lease)}
	if s.Watchdog {
		p.Watchdog = s.Timing.Watchdog
	}
	return p
}

// Times say what happens to one resource, counted from the end of the lease.
type Times struct {
	Keep, Address, Demote bool
	// Serves: a daemon that works keeps it, and only the guard stops it.
	Serves bool
	// Quick: it is removed by the [Lead] of the plan. The times below then only apply if that has failed.
	Quick bool
	// Begin is when its stop is due. Force is used at Force, so that it is gone by
	// Deadline; both are 0 where it has no deadline.
	Begin, Force, Deadline time.Duration
}

const (
	// defaultTimeout is for operations of which the configuration says nothing.
	defaultTimeout = 20 * time.Second
	// maxReserve bounds the time before a deadline that is kept for force and the proof.
	maxReserve = 10 * time.Second
)

// Times returns the times of the resource that an operation has made active.
func (p *Plan) Times(op *lrmcore.Op, promoted bool) Times {
	address := agents.IsAddress(op.Class, op.Provider, op.Type)
	t := p.times(cib.BaseID(op.Resource), address, promoted)
	if t.Address && t.Deadline > 0 && !agents.Understood(op.Class, op.Provider, op.Type, op.Params) {
		// Only its stop can prove the release, but the terms do not make others wait longer for it.
		t.Address, t.Begin, t.Force = false, 0, forceTime(t.Deadline)
	}
	t.Quick = t.Address && !t.Serves && p.Terms.IsQuick(op.Resource)
	return t
}

// forceTime is when force is used on a service. The rest of the time is for its stop to notice
// that the processes are gone, and many agents look once a second.
func forceTime(deadline time.Duration) time.Duration {
	return deadline - min(max(deadline/5, min(deadline/3, time.Second)), maxReserve)
}

func (p *Plan) times(id string, address, promoted bool) Times {
	address = address && !p.Terms.ByStop[id]
	rule, hold := p.Resources[id], p.Terms.Hold(id, address)
	t := Times{Address: address, Demote: p.Demote && rule.Shared && rule.Demote > 0}
	if address || p.Terms.Mode == ByDevice {
		t.Begin = p.Patience
	}
	// Maintenance counts only by its hold. Without quorum that is not published, and a deadline would have passed already.
	switch t.Serves = rule.Serves && hold <= Unbounded; {
	case !rule.Exclusive(promoted):
		t.Keep = p.KeepShared || rule.Unmanaged || rule.Needed
	case hold >= Unbounded:
		t.Keep = hold > Unbounded
	case address:
		reserve := addressReserve(p.Bound, len(p.Resources))
		if p.Watchdog > 0 {
			reserve = max(reserve, p.Bound/3)
		}
		t.Deadline, t.Force = p.Bound, max(0, p.Bound-reserve)
	default:
		t.Deadline = p.Bound + hold
		t.Force = forceTime(t.Deadline)
	}
	return t
}

// Keeps reports whether an address stays when the lease ends.
func (p *Plan) Keeps(resource string) bool { return p.Terms.Hold(cib.BaseID(resource), true) != 0 }

// Occasion is why resources stop.
type Occasion struct {
	// LeaseEnd is when the lease ends or has ended; zero while it is being renewed.
	LeaseEnd time.Time
	// Early tells that LeaseEnd is yet to come, and only the quick addresses are due.
	Early bool
	// Leave, if not zero, is when the node began to stop for good: nothing waits for
	// the lease to come back.
	Leave time.Time
	// Unmanaged, if set, tells all that stays, whatever no-quorum-policy says.
	Unmanaged func(id string) bool
}

// StopPlan returns the plan for the stop sequence.
func (p *Plan) StopPlan(o Occasion) lrmcore.StopPlan {
	plan := lrmcore.StopPlan{Rule: func(op *lrmcore.Op, promoted bool) lrmcore.StopRule {
		t, rule := p.Times(op, promoted), p.Resources[cib.BaseID(op.Resource)]
		r := lrmcore.StopRule{Keep: t.Keep, Address: t.Address, Demote: t.Demote, Begin: o.LeaseEnd.Add(t.Begin),
			StopTimeout: cmp.Or(rule.Stop, max(t.Deadline, defaultTimeout)), DemoteTimeout: rule.Demote}
		if t.Serves && o.Leave.IsZero() {
			r.Keep = true
		} else if t.Deadline > 0 && !o.LeaseEnd.IsZero() {
			r.Force = o.LeaseEnd.Add(t.Force)
		}
		if r.Quick = t.Quick; t.Quick && !o.LeaseEnd.IsZero() {
			r.Keep, r.Force = false, o.LeaseEnd.Add(-p.Lead.Force)
		} else if o.Early {
			r.Keep, r.Demote = true, false
		}
		if !o.Leave.IsZero() {
			r.Begin = o.Leave
		}
		if o.Unmanaged != nil {
			r.Keep, r.Demote = r.Force.IsZero() && o.Unmanaged(cib.BaseID(op.Resource)), false
		}
		return r
	}}
	if p.Requires != nil {
		plan.Requires = func(id string) []string { return p.Requires[id] }
	}
	return plan
}

// Goes returns the resources that the end of the lease would stop or demote.
func (p *Plan) Goes(held []lrmcore.Leftover) []lrmcore.Leftover {
	return slices.DeleteFunc(slices.Clone(held), func(l lrmcore.Leftover) bool {
		t := p.Times(&l.Op, l.Promoted)
		return t.Keep && !t.Quick || t.Demote && !l.Promoted && !l.InFlight
	})
}

// NeedLease returns those of [Plan.Goes] that are not served without quorum.
func (p *Plan) NeedLease(held []lrmcore.Leftover) []lrmcore.Leftover {
	return slices.DeleteFunc(p.Goes(held), func(l lrmcore.Leftover) bool { return p.Times(&l.Op, l.Promoted).Serves })
}

// Adopts reports whether a new daemon may keep what the one before it has left running:
// the lease must hold, and a probe must be able to tell what came of the operations that were
// under way. It cannot for a migration, which may still complete afterwards; after a change of
// role the probe fails, so that the resource is restarted.
func (p *Plan) Adopts(held []lrmcore.Leftover, leaseValid bool) bool {
	goes := p.NeedLease(held)
	return len(goes) == 0 || leaseValid && !slices.ContainsFunc(goes, func(l lrmcore.Leftover) bool {
		return l.InFlight && !slices.Contains([]string{"start", "stop", "promote", "demote"}, l.Op.Name)
	})
}

// Pulse is how often a daemon that has no lease shows the guard that it is alive.
func (p *Plan) Pulse() time.Duration {
	return min(max(p.Bound/20, 5*time.Millisecond), 200*time.Millisecond)
}

// Equal reports whether two plans say the same.
func (p *Plan) Equal(o *Plan) bool {
	a, b := *p, *o
	a.Terms, b.Terms = Terms{}, Terms{}
	return p.Terms.Same(o.Terms) && reflect.DeepEqual(&a, &b) // quick for maps that are shared
}

// Names returns the names of resources, sorted.
func Names(held []lrmcore.Leftover) (names []string) {
	for _, l := range held {
		names = append(names, l.Op.Resource)
	}
	slices.Sort(names)
	return slices.Compact(names)
}
