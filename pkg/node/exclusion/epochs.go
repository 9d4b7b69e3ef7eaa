package exclusion

import (
	"maps"
	"math"
	"slices"

	"github.com/quorate/quorate/cib"
)

// Epoch numbers the edits that add, change or remove a primitive. 0 is the time before the first that is known.
// It is not the epoch of the CIB, which a restored backup takes back.
type Epoch uint64

// Epochs tell when the primitives got and lost their definitions. Two definitions that have been configured at the
// same time are different services. Any other may be the same service under another name, or have its disk or address.
//
// Each node derives them from the replicated changes, and compares only its own numbers. They are never modified.
type Epochs struct {
	Last Epoch `json:"last"`
	// Since is when each primitive was added or last changed, if that is known.
	Since map[string]Epoch `json:"since,omitempty"`
	// Former are the definitions that edits have replaced or removed, oldest first.
	Former []former `json:"former,omitempty"`

	root    *cib.Element
	present map[string]definition
}

type former struct {
	ID    string `json:"id"`
	Until Epoch  `json:"until"`
	definition
}

// maxFormer bounds [Epochs.Former]. The edit of a definition that has dropped out is no longer known exactly.
const maxFormer = 1000

// Root returns the configuration that they belong to.
func (e Epochs) Root() *cib.Element { return e.root }

// Of returns stored epochs, or the zero value, as those of a configuration.
func (e Epochs) Of(root *cib.Element) Epochs {
	e.root, e.present = root, definitions(root)
	return e
}

// After returns the epochs of a later configuration. All that differs counts as one edit.
func (e Epochs) After(root *cib.Element) Epochs {
	if cib.Equal(root.Path("configuration", "resources"), e.root.Path("configuration", "resources")) {
		e.root = root
		return e
	}
	next := e.Of(root)
	if maps.EqualFunc(e.present, next.present, func(a, b definition) bool { return a.Fingerprint == b.Fingerprint }) {
		return next
	}
	next.Last, next.Since = e.Last+1, map[string]Epoch{}
	for id, d := range next.present {
		if d.Fingerprint != e.present[id].Fingerprint {
			next.Since[id] = next.Last
		} else if e.Since[id] > 0 {
			next.Since[id] = e.Since[id]
		}
	}
	next.Former = slices.Clip(e.Former)
	for _, id := range slices.Sorted(maps.Keys(e.present)) {
		if d := e.present[id]; d.Fingerprint != next.present[id].Fingerprint {
			next.Former = append(next.Former, former{id, next.Last, d})
		}
	}
	next.Former = next.Former[max(0, len(next.Former)-maxFormer):]
	return next
}

// Edit is the one that took a definition out of the configuration. Its epoch is from Earliest to Latest.
type Edit struct {
	Earliest, Latest Epoch
	definition
}

// Known reports whether the definition was found.
func (e Edit) Known() bool { return e.Fingerprint != "" }

// Outdated reports whether a primitive that runs with some definition is no longer configured so, and since which
// edit. If the definition is unknown, or depends on rules, it may be any that the primitive has had.
func (r *Rules) Outdated(id string, running Fingerprint) (edit Edit, outdated bool) {
	_, configured := r.Agents[id]
	comparable := running != "" && r.Digests[id] != ""
	if running != "" && (running == r.Epochs.present[id].Fingerprint || running == FingerprintOf(r.Agents[id], r.Digests[id])) {
		return Edit{}, false
	}
	edit = Edit{Latest: math.MaxUint64, AnyAddress: true}
	for _, f := range slices.Backward(r.Epochs.Former) {
		switch {
		case f.ID != id:
		case f.Fingerprint == running:
			return Edit{f.Until, f.Until, f.definition}, true
		case edit.Earliest == 0:
			edit.Earliest, edit.Latest = f.Until, f.Until
		default:
			edit.Earliest = f.Until
		}
	}
	changed := edit.Earliest > 0
	if comparable || !configured && !changed { // the edit is older than the records
		if edit.Earliest = 0; !changed {
			edit.Latest = 1
		}
		return edit, true
	}
	return edit, changed
}

// Follows reports whether a primitive was added or changed in an edit or later, and so must not start while what
// that edit has removed or changed is unreleased. Where the epochs leave that open, hasRun decides: it reports
// whether the primitive is known to have been started as it is now configured.
func (r *Rules) Follows(id string, edit Edit, hasRun func() bool) bool {
	rule, since, own := r.Resources[id], r.Epochs.Since[id], r.Epochs.present[id].Addresses
	unrelated := rule.Plain() && len(own) == 1 && !edit.AnyAddress && !slices.Contains(edit.Addresses, own[0])
	// The instances of a promotable clone count from their start: some agents start as a primary.
	return rule.Exclusive(true) && !unrelated && since >= edit.Earliest && (since >= edit.Latest || !hasRun())
}
