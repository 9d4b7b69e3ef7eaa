package fencing

import (
	"slices"
	"time"
)

// FailedStop remembers that a node was to be fenced because a resource did not stop.
type FailedStop struct {
	Node     string `json:"node"`
	Resource string `json:"resource"`
	// Index is the least that the event of that fencing can have.
	Index uint64 `json:"index"`
}

// withStops returns a new list with the newest entry for each node and resource.
func withStops(list []FailedStop, more ...FailedStop) []FailedStop {
	list = slices.Clone(list)
	for _, s := range more {
		if i := slices.IndexFunc(list, func(x FailedStop) bool { return x.Node == s.Node && x.Resource == s.Resource }); i >= 0 {
			list[i].Index = max(list[i].Index, s.Index)
		} else {
			list = append(list, s)
		}
	}
	return list[max(0, len(list)-maxEvents):]
}

// StopsFailed notes the resources for whose stops a node is about to be fenced.
func (h *History) StopsFailed(node string, resources []string) {
	for _, r := range resources {
		h.Stops = withStops(h.Stops, FailedStop{node, r, h.Next()})
	}
}

// FencedFor returns when a node was fenced because a resource did not stop.
func (h *History) FencedFor(node, resource string) (at time.Time, ok bool) {
	for _, s := range h.Stops {
		if s.Node != node || s.Resource != resource {
			continue
		}
		for _, e := range slices.Backward(h.Events) {
			if e.Ends(node, "reboot", s.Index) && e.Status == Success {
				return e.Time(), true
			}
		}
	}
	return at, false
}
