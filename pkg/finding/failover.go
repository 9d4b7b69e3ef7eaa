package finding

// The codes of findings about a failover. Their Subject is a resource and their Object a node.
const (
	// Unfit is a node that could not take over a resource.
	Unfit = "unfit"
	// NoFailover is a node whose loss would leave a resource running or promoted nowhere.
	NoFailover = "no-failover"
)

// The causes of Unfit and NoFailover that follow from the CIB and the membership. The others
// are those of an [Obstacle].
const (
	NodeOut        Cause = "node-out"        // the node is offline, in standby or in maintenance
	CheckFails     Cause = "check-fails"     // a location rule reads an attribute that a health check or ping sets
	PromotionScore Cause = "promotion-score" // the promotion score is negative or missing
	FailedThere    Cause = "failed-there"    // failures keep the resource off the node
	Banned         Cause = "banned"          // a ban that a command has left
	Capacity       Cause = "capacity"        // the node's utilization has no room
	Constraint     Cause = "constraint"      // another constraint
	QuorumLost     Cause = "quorum-lost"     // the remaining nodes would have no quorum
)
