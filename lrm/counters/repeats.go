// Package counters holds what the executor counts and clients read, so that a client does
// not link the executor and its agents.
package counters

import "time"

// Repeats counts the repeated runs of recurring operations since the start.
type Repeats struct {
	// Active is how many operations repeat now, Runs how many repeats began.
	Active int    `json:"active"`
	Runs   uint64 `json:"runs"`
	// Missed are those that began a whole interval late or more, Late is the most
	// that one began late.
	Missed uint64        `json:"missed"`
	Late   time.Duration `json:"late"`
}
