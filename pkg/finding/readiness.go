package finding

import (
	"slices"
	"time"
)

// Readiness is one node's latest check of whether it could take over the resources that
// may move to it.
type Readiness struct {
	// At is when the last complete round of checks ended. It is zero before the first.
	At time.Time `json:"at,omitzero"`
	// Obstacles would make a start or promotion on this node fail.
	Obstacles []Obstacle `json:"obstacles,omitempty"`
	// Unchecked are the resources of which something could not be checked, or has not been yet.
	Unchecked []Obstacle `json:"unchecked,omitempty"`
	// Setups are compared between the nodes.
	Setups []Setup `json:"setups,omitempty"`
	// Network is compared too. It is empty without floating addresses.
	Network Network `json:"network,omitzero"`
}

// Obstacle is a reason why a node could not take over a resource, or why that is not known.
type Obstacle struct {
	// Resource is the id of a primitive.
	Resource string `json:"resource"`
	Cause    Cause  `json:"cause"`
	// Text names neither the node nor the resource.
	Text   string `json:"text"`
	Remedy string `json:"remedy,omitempty"`
	// Starts tells that the start may succeed, although the cause usually makes it fail.
	Starts bool `json:"starts,omitempty"`
	// Traps tells that the service fails there in a way after which the cluster may try no other node.
	Traps bool `json:"traps,omitempty"`
}

// Unnoticed reports whether the start or promotion may succeed in spite of the obstacle.
// The cluster then tries no other node.
func (o Obstacle) Unnoticed() bool {
	return o.Starts || o.Cause.has(unnoticed|ofPromotion)
}

// HindersPromotion reports whether an obstacle concerns the promotion of an instance, not its start.
func (o Obstacle) HindersPromotion() bool { return o.Cause.has(ofPromotion) }

// ForPlacement returns the obstacles to a start, each as RESOURCE#CAUSE. What could not be checked is no obstacle.
func (r *Readiness) ForPlacement() (obstacles []string) {
	for _, o := range r.Obstacles {
		if !o.HindersPromotion() {
			obstacles = append(obstacles, o.Resource+"#"+string(o.Cause))
		}
	}
	return obstacles
}

// Tolerated returns the faults with which this node [Readiness.Refutes] the obstacles of others, each as RESOURCE#CAUSE.
func (r *Readiness) Tolerated() (tolerated []string) {
	for _, o := range r.Unchecked {
		if !o.HindersPromotion() && o.Cause.has(refutable) {
			tolerated = append(tolerated, o.Resource+"#"+string(o.Cause))
		}
	}
	return tolerated
}

// CheckingVariable is set in the environment of an agent that a readiness check calls.
const CheckingVariable = "QUORATE_CHECKING"

// Refutes reports whether this node's result shows that another node's obstacle proves nothing:
// the resource runs here in spite of the same fault, such as a failing validate-all.
func (r *Readiness) Refutes(o Obstacle) bool {
	return r != nil && o.Cause.has(refutable) &&
		slices.ContainsFunc(r.Unchecked, func(u Obstacle) bool { return u.Resource == o.Resource && u.Cause == o.Cause })
}
