package exclusion

import (
	"fmt"
	"slices"
	"time"
)

// Explain says how one primitive is kept from running twice, if a node with this plan
// holds it: the set-up, the deadline, the worst case for the node, and the guarantee. apart
// tells that each half of a pair has quorum.
func (r *Rules) Explain(p *Plan, s Situation, id string, apart bool) []string {
	rule := r.Resources[id]
	t := p.times(id, rule.Address, true)
	after := func(d time.Duration) time.Duration { return (s.Timing.Lease + d).Round(time.Millisecond) }
	deadline, worst, guarantee := "", "it never resets itself for this resource", "guaranteed"
	if slices.Contains(r.Exempt, id) {
		guarantee = "not guaranteed, as " + WithoutQuorum + "=" + Serve + " asks: a node without quorum may not know that it is to be left alone now"
	}
	switch {
	case !rule.Exclusive(true) && t.Serves:
		deadline = "none: it may run on several nodes at once, and keeps running without quorum"
		guarantee = "not guaranteed: a node without quorum runs it by the configuration that it knows, also after a change or stop"
	case !rule.Exclusive(true):
		deadline = "none is needed: it may run on several nodes at once"
	case t.Serves:
		deadline = "none: a node without quorum keeps it until another announces it, and takes it when nobody answers for it"
		if p.Terms.IsQuick(id) {
			deadline += fmt.Sprintf("; a quorum takes it over after %v (address_deadtime)", p.Terms.QuickTakeover)
		}
		guarantee = "not guaranteed, as " + WithoutQuorum + "=" + Serve + " asks: two nodes have it while they cannot reach each other on its network"
	case apart && r.Fencing:
		deadline = "none: each half of a partitioned pair has quorum, so it moves only after fencing or quorate fence confirm"
	case t.Keep:
		deadline = "none: it keeps running without quorum, and moves only after fencing or quorate fence confirm"
	case t.Deadline == 0:
		deadline = fmt.Sprintf("none: its stop begins %v after the last contact with a quorum and has its full timeout; it moves only after fencing or quorate fence confirm", after(t.Begin))
	case t.Address && p.Terms.IsQuick(id):
		deadline = fmt.Sprintf("the address is removed within %v of the last contact with a quorum, and may move after %v (address_deadtime)", after(-p.Lead.Deadline), p.Terms.QuickTakeover)
	case t.Address:
		deadline = fmt.Sprintf("the address is removed within %v of the last contact with a quorum, and may move after %v", after(t.Deadline), s.Timing.Takeover)
		if s.Timing.Quick.Takeover > 0 && !slices.Contains(r.Quick, id) {
			deadline += "; address_deadtime does not apply, because it is tied to a service"
		}
	default:
		deadline = fmt.Sprintf("%v after the last contact with a quorum; its stop gets %v before force is used (%s gives it longer)", after(t.Deadline), t.Force.Round(time.Millisecond), ReleaseTimeout)
		for _, needs := range r.Requires {
			if slices.Contains(needs, id) {
				deadline += "; its dependants stop first, within that time"
				break
			}
		}
		switch {
		case s.Watchdog:
			worst = "the watchdog resets it if force is not enough"
		case s.Reset:
			worst = "it resets itself by sysrq if force is not enough"
		default:
			guarantee = "not guaranteed: if force is not enough, nothing resets the node"
		}
	}
	switch {
	case r.Fencing && r.StorageOnly:
		worst += "; a fence device may cut it off from its storage"
		if guarantee == "guaranteed" && rule.Exclusive(true) && (!rule.Plain() || apart) {
			guarantee = "guaranteed only for writes to the fenced storage: a fenced node keeps running, and the takeover does not wait for its stop"
		}
	case r.Fencing && r.Device:
		worst += "; a fence device may power it off"
	}
	switch {
	case apart && !r.Fencing:
		guarantee = "not guaranteed: each half of a partitioned pair has quorum; add an arbiter or a fence device"
	case rule.NoLifetime && !s.Watchdog && !t.Keep:
		guarantee = "not guaranteed: " + Lingers(id)
	}
	return []string{"set-up: " + r.setup(s), "deadline: " + deadline, "worst case for the node: " + worst, "exclusion: " + guarantee}
}

func (r *Rules) setup(s Situation) string {
	switch device := r.Fencing && r.Device; {
	case device && s.Watchdog:
		return "a watchdog behind a fence device"
	case s.Watchdog:
		return "a watchdog"
	case device:
		return "fencing on, with a fence device"
	case r.Fencing:
		return "fencing on, but neither a device for this node nor a watchdog"
	}
	return "fencing off, no watchdog"
}

// Deadline is how long after the end of the lease a service has to be gone; 0 if there is no limit.
func (p *Plan) Deadline(id string) time.Duration { return p.times(id, false, true).Deadline }

// Allows is how long the stop of a service may take before force is used; 0 if there is
// no limit.
func (p *Plan) Allows(id string) time.Duration { return p.times(id, false, true).Force }
