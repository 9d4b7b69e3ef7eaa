package readiness

import (
	"strings"

	"github.com/quorate/quorate/cib"
)

// probedAttribute stands in for the history of a resource that is known to be stopped on this node.
const probedAttribute = "quorate-probed"

// abridge returns a document with the same plan for a node. It lacks the histories that only say
// that a resource is stopped, which are most of a large cluster's status.
func abridge(root *cib.Element, self string) *cib.Element {
	status := root.First("status")
	if status == nil {
		return root
	}
	// The outcome of a migration is read from the histories of both nodes.
	migrated := map[string]bool{}
	for _, state := range status.Children {
		for _, rsc := range state.Path("lrm", "lrm_resources").All("lrm_resource") {
			for _, op := range rsc.Children {
				if strings.HasPrefix(op.Get("operation"), "migrate_") {
					migrated[cib.BaseID(rsc.ID())] = true
				}
			}
		}
	}
	shorter := status
	for _, state := range status.Children {
		history := state.First("lrm")
		resources := history.First("lrm_resources")
		if resources == nil {
			continue
		}
		var kept []*cib.Element
		for _, rsc := range resources.Children {
			switch {
			case !onlyStopped(rsc) || migrated[cib.BaseID(rsc.ID())]:
				kept = append(kept, rsc)
			case state.Get("uname") == self:
				kept = append(kept, &cib.Element{Name: rsc.Name, Attrs: []cib.Attr{{Name: "id", Value: rsc.ID()}, {Name: probedAttribute, Value: "true"}}})
			}
		}
		shorter = shorter.WithReplaced(state, state.WithReplaced(history, history.WithReplaced(resources, resources.WithChildren(kept...))))
	}
	return root.WithReplaced(status, shorter)
}

// onlyStopped reports whether a history is one successful stop, or one probe that found nothing.
func onlyStopped(rsc *cib.Element) bool {
	if len(rsc.Children) != 1 {
		return false
	}
	op := rsc.Children[0]
	task, rc := op.Get("operation"), op.Get("rc-code")
	return op.Get("op-status") == "0" && (task == "stop" && rc == "0" || task == "monitor" && rc == "7" && op.Get("interval") == "0")
}
