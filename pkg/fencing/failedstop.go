package fencing

import "slices"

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
