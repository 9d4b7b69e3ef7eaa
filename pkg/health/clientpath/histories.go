package clientpath

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
)

// historyFilter leaves out the histories of resources that are not concerned, which are most of a large cluster's
// status and of its changes. Those with a failure stay, because it can affect the whole node.
type historyFilter struct {
	concerned map[string]bool
	// last has the histories of the previous document, by node. The next one shares most of its elements.
	last map[string][]judgedHistory
}

type judgedHistory struct {
	*cib.Element
	kept bool
}

func (f *historyFilter) filter(root *cib.Element) *cib.Element {
	status := root.First("status")
	shorter, next := status, map[string][]judgedHistory{}
	for _, state := range status.All("node_state") {
		history := state.First("lrm")
		if list := history.First("lrm_resources"); list != nil {
			node := state.Get("uname")
			next[node] = f.judge(list.Children, f.last[node])
			var kept []*cib.Element
			for _, h := range next[node] {
				if h.kept {
					kept = append(kept, h.Element)
				}
			}
			shorter = shorter.WithReplaced(state, state.WithReplaced(history, history.WithReplaced(list, list.WithChildren(kept...))))
		}
	}
	f.last = next
	return root.WithReplaced(status, shorter)
}

// judge looks only into the histories that it does not find in last. It finds all if both lists are sorted by id.
func (f *historyFilter) judge(list []*cib.Element, last []judgedHistory) []judgedHistory {
	failed := func(op *cib.Element) bool { return strings.HasSuffix(op.ID(), "_last_failure_0") }
	out := make([]judgedHistory, len(list))
	for i, rsc := range list {
		for len(last) > 0 && last[0].Element != rsc && last[0].ID() <= rsc.ID() {
			last = last[1:]
		}
		if len(last) > 0 && last[0].Element == rsc {
			out[i], last = last[0], last[1:]
		} else {
			out[i] = judgedHistory{rsc, f.concerned[cib.BaseID(rsc.ID())] || slices.ContainsFunc(rsc.Children, failed)}
		}
	}
	return out
}
