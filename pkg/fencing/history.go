package fencing

import (
	"cmp"
	"maps"
	"slices"
)

// maxEvents is how many events that ended are remembered.
const maxEvents = 100

// History is what one node knows. The zero value is empty and ready to use.
type History struct {
	// Events are the newest first; those that are pending come before all others.
	Events []Event `json:"events,omitempty"`
	// Forgotten is greater than the index of every event that [History.Forget] has dropped.
	Forgotten uint64 `json:"forgotten,omitempty"`
	// Down are the nodes known to run nothing, each with the number of the view in
	// which that became known.
	Down map[string]uint64 `json:"down,omitempty"`
	// Fenced is the part of Down that rests on fencing or confirmation. Unlike an orderly exit,
	// that also ends what the node had left running.
	Fenced map[string]uint64 `json:"fenced,omitempty"`
	// Seen is the number of the last view that each lost node was a member of.
	Seen map[string]uint64 `json:"seen,omitempty"`
	// Leaving are the members that have asked to leave.
	Leaving map[string]bool `json:"leaving,omitempty"`
	// Stops are the failed stops for which nodes were fenced. The list is replaced, never modified.
	Stops []FailedStop `json:"stops,omitempty"`
	// Access counts how often each node has lost and regained access to its storage: it is odd
	// while the node must be unfenced. As it only grows, the greater of two counts is the newer.
	Access map[string]uint64 `json:"access,omitempty"`
}

// Add remembers an event. It takes the place of one that was pending for the same
// node.
func (h *History) Add(e Event) {
	h.Settle(e.Target)
	if e.Status != Pending {
		e.Index = max(e.Index, h.Next())
	}
	h.Events = append([]Event{e}, h.Events...)
	h.order()
}

// Next returns the index that the next event to end gets.
func (h *History) Next() uint64 { return max(h.Forgotten, Next(h.Events)) }

// Settle forgets what is pending for a node.
func (h *History) Settle(node string) {
	h.Events = slices.DeleteFunc(slices.Clone(h.Events), func(e Event) bool { return e.Status == Pending && e.Target == node })
}

// Waiting returns what is pending for a node.
func (h *History) Waiting(node string) (Event, bool) {
	for _, e := range h.Events {
		if e.Status == Pending && e.Target == node {
			return e, true
		}
	}
	return Event{}, false
}

// Forget drops what ended of a node, "" for all, and reports whether there was
// anything.
func (h *History) Forget(node string) bool {
	n := len(h.Events)
	h.Forgotten = h.Next()
	h.Events = slices.DeleteFunc(slices.Clone(h.Events), func(e Event) bool { return e.Status != Pending && (node == "" || e.Target == node) })
	return len(h.Events) != n
}

// order sorts the events and drops the oldest beyond the bound.
func (h *History) order() {
	slices.SortStableFunc(h.Events, func(a, b Event) int {
		if p, q := a.Status == Pending, b.Status == Pending; p != q {
			if p {
				return -1
			}
			return 1
		}
		return cmp.Or(cmp.Compare(b.Index, a.Index), cmp.Compare(b.Completed, a.Completed))
	})
	if len(h.Events) > maxEvents {
		h.Events = h.Events[:maxEvents]
	}
}

// Leaves notes whether a member has asked to leave: if so, it is down when it is gone.
func (h *History) Leaves(node string, yes bool) {
	switch {
	case !yes:
		delete(h.Leaving, node)
	case h.Leaving == nil:
		h.Leaving = map[string]bool{node: true}
	default:
		h.Leaving[node] = true
	}
}

// Refute notes that the newest word on a node, of a human or of devices, was wrong, for a
// life of its daemon has outlived it, and reports whether there was one.
func (h *History) Refute(node string, life uint64, why string) bool {
	i := slices.IndexFunc(h.Events, func(e Event) bool { return e.Target == node && e.Status == Success })
	if i < 0 || h.Events[i].Delegate == Lease {
		return false
	}
	h.Events = slices.Clone(h.Events)
	h.Events[i].Status, h.Events[i].Reason, h.Events[i].Lived = Failed, why, life
	return true
}

// Outlived reports whether a life of a node's daemon has outlived its fencing.
func (h *History) Outlived(node string, life uint64) bool {
	return life != 0 && slices.ContainsFunc(h.Events, func(e Event) bool { return e.Target == node && e.Lived == life })
}

// Installed takes a view with quorum: its members are not down, whatever was known
// of an earlier life.
func (h *History) Installed(number uint64, members []string) {
	for n := range h.Leaving {
		if !slices.Contains(members, n) {
			h.SetDown(n, number)
			delete(h.Leaving, n)
		}
	}
	for _, n := range members {
		delete(h.Down, n)
		delete(h.Fenced, n)
		if h.Seen == nil {
			h.Seen = map[string]uint64{}
		}
		h.Seen[n] = number
	}
}

// SetDown notes in the view of this number, which the node is no member of, that it
// runs nothing.
func (h *History) SetDown(node string, number uint64) {
	if h.Down == nil {
		h.Down = map[string]uint64{}
	}
	h.Down[node] = number
}

// IsDown reports whether a lost node is known to run nothing.
func (h *History) IsDown(node string) bool {
	number, ok := h.Down[node]
	return ok && number > h.Seen[node]
}

// SetFenced is [History.SetDown] for a node that was fenced or confirmed to be off.
func (h *History) SetFenced(node string, number uint64) {
	h.SetDown(node, number)
	h.noteFenced(node, number)
}

func (h *History) noteFenced(node string, number uint64) {
	if h.Fenced == nil {
		h.Fenced = map[string]uint64{}
	}
	h.Fenced[node] = max(h.Fenced[node], number)
}

// FencedAfter reports whether a node is down by fencing or confirmation in a later view than the given one.
func (h *History) FencedAfter(node string, view uint64) bool {
	return h.IsDown(node) && h.Fenced[node] > max(view, h.Seen[node])
}

// Barred reports whether a device may have cut a node off from its storage since it was last unfenced.
func (h *History) Barred(node string) bool { return h.Access[node]%2 == 1 }

// SetBarred notes whether a node is [History.Barred], and reports whether that is news.
func (h *History) SetBarred(node string, barred bool) bool {
	if h.Barred(node) == barred {
		return false
	}
	h.countAccess(node, h.Access[node]+1)
	return true
}

func (h *History) countAccess(node string, count uint64) {
	if h.Access == nil {
		h.Access = map[string]uint64{}
	}
	h.Access[node] = max(h.Access[node], count)
}

// Merge takes over what another node knows. What one of them knows to be down
// counts unless the other has seen the node as a member since.
func (h *History) Merge(o *History) {
	if o == nil {
		return
	}
	events := slices.Clone(h.Events)
	for _, e := range o.Events {
		i := slices.IndexFunc(events, func(x Event) bool {
			x.Status, x.Reason, x.Lived, x.After = e.Status, e.Reason, e.Lived, e.After
			return x == e
		})
		switch {
		case e.Status == Pending: // the DC knows what is pending
		case i < 0:
			events = append(events, e)
		case e.Status == Failed: // refuted
			events[i] = e
		}
	}
	h.Stops = withStops(h.Stops, o.Stops...)
	h.Events, h.Forgotten = events, max(h.Forgotten, o.Forgotten)
	h.order()
	for node, count := range o.Access {
		h.countAccess(node, count)
	}
	for node, number := range o.Down {
		if number > h.Down[node] {
			h.SetDown(node, number)
		}
	}
	for node, number := range o.Fenced {
		h.noteFenced(node, number)
	}
	for node, number := range o.Seen {
		if number > h.Seen[node] {
			if h.Seen == nil {
				h.Seen = map[string]uint64{}
			}
			h.Seen[node] = number
		}
	}
	maps.DeleteFunc(h.Down, func(node string, number uint64) bool { return number <= h.Seen[node] })
	maps.DeleteFunc(h.Fenced, func(node string, number uint64) bool { return number <= h.Seen[node] })
}

// Clone returns a copy that shares nothing which is changed.
func (h *History) Clone() *History {
	return &History{Stops: h.Stops, Events: slices.Clone(h.Events), Forgotten: h.Forgotten, Down: maps.Clone(h.Down), Fenced: maps.Clone(h.Fenced), Seen: maps.Clone(h.Seen), Leaving: maps.Clone(h.Leaving), Access: maps.Clone(h.Access)}
}
