package exclusion

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pengine"
)

// A quick address is one whose move interrupts nothing else, so it can have a shorter takeover time than services.

// readQuick finds the quick addresses: plain or served ones that nothing but other quick addresses depends on, and
// that depend only on those and on clones that stay where they are when a node is lost.
func (r *Rules) readQuick(res *pengine.Result) {
	quick, steady, needs := map[string]bool{}, map[string]bool{}, map[string][]string{}
	for _, top := range res.Top() {
		members := primitives(top)
		for _, p := range members {
			id := p.XMLID()
			rule := r.Resources[id]
			quick[id] = (rule.Plain() || rule.Serves) && !rule.Unmanaged && top.Kind() != pengine.Clone
			steady[id] = rule.Shared && rule.Demote == 0
			needs[id] = append(slices.Clone(r.Requires[id]), members[0].XMLID())
			needs[members[0].XMLID()] = append(needs[members[0].XMLID()], id)
			for x := p; x.OK(); x = x.Parent() {
				for _, with := range x.With() { // any score may move the one with the other
					for _, other := range primitives(with.Other) {
						needs[id] = append(needs[id], other.XMLID())
					}
				}
			}
		}
	}
	for changed := true; changed; {
		changed = false
		for id, others := range needs {
			for _, other := range others {
				if quick[other] && !quick[id] {
					quick[other], changed = false, true
				}
				if (quick[id] || steady[id]) && !quick[other] && !steady[other] {
					quick[id], steady[id], changed = false, false, true
				}
			}
		}
	}
	maps.DeleteFunc(quick, func(_ string, is bool) bool { return !is })
	r.Quick = slices.Sorted(maps.Keys(quick))
}

// MovesEarly reports whether the addresses of an absent member may move in a cluster of so many voters.
// A single node has nobody to take over, and in a fenced pair time is no evidence.
func (r *Rules) MovesEarly(voters int) bool { return voters > 2 || voters == 2 && !r.Fencing }

// IsQuick reports whether the terms let others take a primitive over after their QuickTakeover.
func (t Terms) IsQuick(id string) bool {
	_, listed := slices.BinarySearch(t.Quick, id)
	return listed
}

// Lead says how long before the end of the lease the quick addresses are removed, and how long before it they must be gone.
type Lead struct {
	Force    time.Duration `json:"force"`
	Deadline time.Duration `json:"deadline"`
}

// leadOf returns the lead for terms, zero if they have no quick addresses.
func leadOf(t Terms, lease time.Duration) Lead {
	if len(t.Quick) == 0 {
		return Lead{}
	}
	quick := agree.PeriodsOf(t.QuickTakeover)
	deadline := max(1, lease-quick.Lease-quick.StopBound) // the terms may be from a daemon with other timers
	return Lead{Force: deadline + min(quick.StopBound, addressReserve(quick.StopBound, len(t.Quick))), Deadline: deadline}
}

// addressReserve is the part of a stop bound that is kept for the removal of so many addresses.
func addressReserve(bound time.Duration, count int) time.Duration {
	return max(bound/20, min(bound/2, 100*time.Millisecond)) + time.Duration(count)*time.Millisecond
}
