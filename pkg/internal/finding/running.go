package finding

// The causes of an Obstacle to the promotion of a replica that runs.
const (
	NotReplicating Cause = "not-replicating" // it does not receive or apply the primary's changes, or is far behind
	AdmitsNoPeers  Cause = "admits-no-peers" // once it is promoted, the other nodes could not replicate from it
)

// The causes of a Problem of a running resource, beside NotWritable. Its object is the resource.
const (
	ServiceHangs  Cause = "service-hangs"  // its processes are stopped or frozen, or it accepts no connections
	WritesBlocked Cause = "writes-blocked" // a database refuses writes, or its commits wait for a standby that is not there
	WALPilesUp    Cause = "wal-piles-up"   // PostgreSQL cannot archive its WAL, or keeps it for an unused slot
)

// HindersPromotion reports whether an obstacle concerns the promotion of an instance, not its start.
func (o Obstacle) HindersPromotion() bool {
	return o.Cause == NotReplicating || o.Cause == AdmitsNoPeers
}
