package agree

// Cause tells programs why there is or is not quorum, or why a node does not count. The
// sentence beside it is for people and may be reworded.
type Cause string

// The causes.
const (
	// CauseVotes: the votes of the nodes heard decide, for or against. A node that has
	// been silent for half a lease when that ends is not heard.
	CauseVotes Cause = "votes"
	// CauseChanging: one view has ended and the next is being agreed.
	CauseChanging Cause = "changing"
	// CauseNotAgreed: enough nodes are heard, but no view includes this one.
	CauseNotAgreed Cause = "not-agreed"
	// CauseRemoved: the node was removed, or the cluster was recovered without it.
	CauseRemoved Cause = "removed"
	// CauseNameInUse: another machine has the node's name, or has replaced this one.
	CauseNameInUse Cause = "name-in-use"
	// CauseOtherVoters: the node's ha.cf names other voters than were agreed on.
	CauseOtherVoters Cause = "other-voters"
	// CauseOlderVersion: the nodes that are missing run a version that is refused.
	CauseOlderVersion Cause = "older-version"
	// CauseLeaving: the node is leaving, or its membership layer has stopped.
	CauseLeaving Cause = "leaving"
	// CauseDiskFull: the node cannot store its promises.
	CauseDiskFull Cause = "disk-full"
)

// Guaranteed is what is said of exclusion when no condition is missing.
const Guaranteed = "guaranteed"
