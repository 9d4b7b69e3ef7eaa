package fencing

import "time"

// States of an [Event], as Pacemaker's schema has them.
const (
	Pending = "pending"
	Success = "success"
	Failed  = "failed"
)

// Who carried an event out.
const (
	// Human is an administrator who has confirmed that the node is down.
	Human = "a human"
	// Lease is the node itself: it has let go when its lease had run out.
	Lease = "its lease"
)

// Event is one fencing operation.
type Event struct {
	Target string `json:"target"`
	// Action is off, reboot or on.
	Action string `json:"action"`
	Status string `json:"status"`
	// Delegate is who carried it out, "" while nobody has.
	Delegate string `json:"delegate,omitempty"`
	// Client is the program that asked for it, on the node Origin.
	Client string `json:"client"`
	Origin string `json:"origin"`
	// Reason is a sentence: what a pending event waits for.
	Reason string `json:"reason,omitempty"`
	// Completed is when it ended, in seconds since 1970 by the calendar of the DC of
	// that time; 0 while it is pending.
	Completed int64 `json:"completed,omitempty"`
	// Index is greater than that of every event that had ended before: the calendars
	// of two DCs may differ.
	Index uint64 `json:"index,omitempty"`
	// Lived is the life of the target's daemon that has shown a word of a human to be
	// wrong, 0 when none has.
	Lived uint64 `json:"lived,omitempty"`
	// After is the resource that had failed last on the target, if any. It serves diagnosis only.
	After string `json:"after,omitempty"`
}

// Time is when the event ended, zero while it is pending.
func (e Event) Time() time.Time {
	if e.Completed == 0 {
		return time.Time{}
	}
	return time.Unix(e.Completed, 0)
}

// Next returns the index that the next event to end gets at least.
func Next(events []Event) (next uint64) {
	for _, e := range events {
		if e.Status != Pending {
			next = max(next, e.Index+1)
		}
	}
	return next
}

// Ends reports whether a request to have a node fenced, made when since was the next index,
// is over with this event: whoever wanted it, the node was fenced, or could not be. To turn
// it on is another matter.
func (e *Event) Ends(node, action string, since uint64) bool {
	return e.Target == node && e.Status != Pending && e.Index >= since && (e.Action == "on") == (action == "on")
}

// Does reports whether an event that [Event.Ends] a request is also what was asked for: a
// node that was rebooted is not off, and a lease proves nothing of the machine.
func (e *Event) Does(action string) bool {
	return e.Status == Success && e.Delegate != Lease && (e.Action == action || action == "reboot")
}

// Verb puts the action into the words of the tools: "turning off", "reboot".
func (e Event) Verb() string {
	switch e.Action {
	case "off":
		return "turning off"
	case "on":
		return "unfencing"
	}
	return e.Action
}
