package finding

// The causes of an Obstacle to the promotion of a replica that runs.
const (
	NotReplicating Cause = "not-replicating" // it does not receive or apply the primary's changes, or is far behind
	AdmitsNoPeers  Cause = "admits-no-peers" // once it is promoted, the other nodes could not replicate from it

	WouldRefuseWrites Cause = "would-refuse-writes" // a setting would keep it from writing once it is promoted

	// The primary may refute these; see [Readiness.Refutes].
	ReadOnlyDefault Cause = "read-only-default" // its transactions are read-only by default
	TooFewStandbys  Cause = "too-few-standbys"  // once it is promoted, commits would wait for standbys that the cluster does not have
)

// The causes of a Problem of a running resource, beside NotWritable. Its object is the resource.
const (
	OutlivesStop  Cause = "outlives-stop"  // systemd would keep or restart a service of its unit after a stop
	ServiceHangs  Cause = "service-hangs"  // its processes are stopped or frozen, or it accepts no connections
	WritesBlocked Cause = "writes-blocked" // a database refuses writes, or its commits wait for a standby that is not there
	WALPilesUp    Cause = "wal-piles-up"   // PostgreSQL cannot archive its WAL, or keeps it for an unused slot
)

// HindersPromotion reports whether an obstacle concerns the promotion of an instance, not its start.
func (o Obstacle) HindersPromotion() bool {
	return o.Cause == NotReplicating || o.Cause == AdmitsNoPeers || o.Cause == WouldRefuseWrites || o.Cause == ReadOnlyDefault || o.Cause == TooFewStandbys
}
