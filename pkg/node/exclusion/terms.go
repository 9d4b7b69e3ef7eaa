package exclusion

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/quorate/quorate/ccm/agree"
)

// Mode says how a node is fenced. It is empty where fencing is off.
type Mode string

// Values of Mode.
const (
	// ByDevice: its services have no deadline, and wait for a fence device.
	ByDevice Mode = "device"
	// ByDeadline: its deadlines count, whether or not a device succeeds.
	ByDeadline Mode = "deadline"
)

// Holds that no passing of time ends.
const (
	// Unbounded: the resource is stopped, but with its full timeout and without force.
	Unbounded time.Duration = math.MaxInt64 - 2
	// Ignored: it keeps running under no-quorum-policy=ignore.
	Ignored time.Duration = math.MaxInt64 - 1
	// Kept: it keeps running under no-quorum-policy=freeze, in maintenance or unmanaged.
	Kept time.Duration = math.MaxInt64
)

// Terms are what a node publishes in the replicated state. The zero value promises that
// everything is gone by its takeover time. Published terms are never modified.
type Terms struct {
	// Serial orders the terms of a node. Incarnation and View say when they were made.
	Serial      uint64 `json:"serial,omitempty"`
	Incarnation uint64 `json:"incarnation,omitempty"`
	View        uint64 `json:"view,omitempty"`

	Mode Mode `json:"mode,omitempty"`
	// Holds are the primitives that may stay beyond the takeover time, and for how long.
	Holds map[string]time.Duration `json:"holds,omitempty"`
	// ByStop are the addresses that count as services, because only their stop releases them.
	ByStop map[string]bool `json:"-"`
	// Quick are the addresses, sorted, that are gone already by QuickTakeover if the node runs them, unless it serves them without quorum.
	Quick         []string      `json:"quick,omitempty"`
	QuickTakeover time.Duration `json:"quick_takeover,omitempty"`
	// Runs are the definitions with which the node runs what it holds, for a DC that lacks its history.
	Runs map[string]Fingerprint `json:"runs,omitempty"`

	// Assumed terms stand in for lost ones, and do not tell what the node runs. Unrecorded: the DC
	// has yet to put them into the state, after which edits can only add to them.
	Assumed    bool `json:"assumed,omitempty"`
	Unrecorded bool `json:"-"`

	// Leaving: the node is shutting down. Left: its stops are done.
	Leaving bool `json:"leaving,omitempty"`
	Left    bool `json:"left,omitempty"`
	// Unhurried: Holds allow for full stop timeouts, because leaving nodes are about to
	// take the quorum with them. Ready: the node knows that this is committed.
	Unhurried bool `json:"unhurried,omitempty"`
	Ready     bool `json:"ready,omitempty"`

	// Warnings are shown in the status of every node.
	Warnings []string `json:"warnings,omitempty"`
	// Unguarded, if not empty, is why the node might not keep these terms, for example if its daemon died.
	Unguarded string `json:"unguarded,omitempty"`
}

// Same reports whether two terms say the same, whenever they were made.
func (t Terms) Same(o Terms) bool {
	return t.Mode == o.Mode && maps.Equal(t.Holds, o.Holds) && maps.Equal(t.ByStop, o.ByStop) && maps.Equal(t.Runs, o.Runs) && t.Leaving == o.Leaving && t.Left == o.Left &&
		t.QuickTakeover == o.QuickTakeover && slices.Equal(t.Quick, o.Quick) &&
		t.Unhurried == o.Unhurried && t.Ready == o.Ready && t.Unguarded == o.Unguarded && slices.Equal(t.Warnings, o.Warnings)
}

// Binding reports whether a takeover depends on the terms.
func (t Terms) Binding() bool { return t.Mode != "" || len(t.Holds) > 0 }

// Hold is how long beyond the takeover time a primitive may stay. A plain address has no hold
// unless it keeps running.
func (t Terms) Hold(id string, address bool) time.Duration {
	hold := t.Holds[id]
	switch {
	case hold > Unbounded:
		return hold
	case address && !t.ByStop[id]:
		return 0
	case t.Mode == ByDevice:
		return Unbounded
	}
	return hold
}

// Longest is the longest hold.
func (t Terms) Longest() time.Duration {
	longest := t.Hold("", false)
	for _, hold := range t.Holds {
		longest = max(longest, hold)
	}
	return longest
}

// Stricter returns deadlines that satisfy both terms.
func Stricter(a, b Terms) Terms {
	out := Terms{Holds: map[string]time.Duration{}}
	if a.Mode == b.Mode {
		out.Mode = a.Mode
	}
	out.Quick = slices.Compact(slices.Sorted(slices.Values(slices.Concat(a.Quick, b.Quick))))
	out.QuickTakeover = min(cmp.Or(a.QuickTakeover, b.QuickTakeover), cmp.Or(b.QuickTakeover, a.QuickTakeover))
	for _, holds := range []map[string]time.Duration{a.Holds, b.Holds} {
		for id := range holds {
			if hold := min(a.Hold(id, false), b.Hold(id, false)); hold > 0 {
				out.Holds[id] = hold
			}
		}
	}
	for _, ids := range []map[string]bool{a.ByStop, b.ByStop} {
		for id := range ids {
			if min(a.Hold(id, true), b.Hold(id, true)) > 0 || a.ByStop[id] && b.ByStop[id] {
				out.markByStop(id)
			}
		}
	}
	return out
}

func (t *Terms) markByStop(id string) {
	if t.ByStop == nil {
		t.ByStop = map[string]bool{}
	}
	t.ByStop[id] = true
}

// Passed reports whether a hold is over when the lease of its node has been proven
// expired for that long, by a clock that may run faster than the holder's.
func Passed(hold, expiredFor time.Duration) bool {
	return hold == 0 || hold < Unbounded && expiredFor >= hold+time.Duration(2*agree.MaxDrift*float64(hold))
}
