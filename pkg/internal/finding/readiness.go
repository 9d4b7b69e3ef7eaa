package finding

import "time"

// Readiness is one node's latest check of whether it could take over the resources that
// may move to it.
type Readiness struct {
	// At is when the last complete round of checks ended. It is zero before the first.
	At time.Time `json:"at,omitzero"`
	// Obstacles would make a start or promotion on this node fail.
	Obstacles []Obstacle `json:"obstacles,omitempty"`
	// Unchecked are the resources of which something could not be checked, or has not been yet.
	Unchecked []Obstacle `json:"unchecked,omitempty"`
}

// Obstacle is a reason why a node could not take over a resource, or why that is not known.
type Obstacle struct {
	// Resource is the id of a primitive.
	Resource string `json:"resource"`
	Cause    Cause  `json:"cause"`
	// Text names neither the node nor the resource.
	Text   string `json:"text"`
	Remedy string `json:"remedy,omitempty"`
}
