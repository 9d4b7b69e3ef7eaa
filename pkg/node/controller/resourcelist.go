package controller

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
)

// Lists of lrm_resource elements are sorted by id and never modified. An unchanged
// resource is the same element in the next list.

func compareID(e *cib.Element, id string) int { return strings.Compare(e.ID(), id) }

// findResource returns nil if a list lacks the resource.
func findResource(list []*cib.Element, id string) *cib.Element {
	if i, found := slices.BinarySearchFunc(list, id, compareID); found {
		return list[i]
	}
	return nil
}

// patchResources returns a list with the changes applied; nil removes a resource.
func patchResources(list []*cib.Element, changes map[string]*cib.Element) []*cib.Element {
	out := make([]*cib.Element, 0, len(list)+len(changes))
	for _, id := range slices.Sorted(maps.Keys(changes)) {
		i, found := slices.BinarySearchFunc(list, id, compareID)
		if out, list = append(out, list[:i]...), list[i:]; found {
			list = list[1:]
		}
		if e := changes[id]; e != nil {
			out = append(out, e)
		}
	}
	return append(out, list...)
}

// diffResources returns what is new or changed in a list, and the ids that it has lost.
func diffResources(was, is []*cib.Element) (changed []*cib.Element, removed []string) {
	for _, e := range is {
		for len(was) > 0 && was[0] != e && was[0].ID() < e.ID() {
			removed, was = append(removed, was[0].ID()), was[1:]
		}
		if len(was) == 0 || was[0] != e {
			changed = append(changed, e)
		}
		if len(was) > 0 && (was[0] == e || was[0].ID() == e.ID()) {
			was = was[1:]
		}
	}
	for _, e := range was {
		removed = append(removed, e.ID())
	}
	return changed, removed
}

// resourcesOf returns the list of a node_state element, which may be nil.
func resourcesOf(state *cib.Element) []*cib.Element {
	if e := state.Path("lrm", "lrm_resources"); e != nil {
		return e.Children
	}
	return nil
}

// withResources returns a node_state element with another list, if it has one at all.
func withResources(state *cib.Element, list []*cib.Element) *cib.Element {
	lrm := state.First("lrm")
	if lrm == nil {
		return state
	}
	return state.WithReplaced(lrm, lrm.WithChildren(cib.New("lrm_resources").WithChildren(list...)))
}
