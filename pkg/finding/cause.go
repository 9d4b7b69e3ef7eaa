package finding

// Cause is why a finding is there. Those of "no-quorum" are the causes of the view.
type Cause string

// Problem is the code of what a daemon reports about itself and its peers.
const Problem = "problem"

// The causes of a Problem.
const (
	Config       Cause = "config"         // a mistake in the configuration
	Unsupported  Cause = "unsupported"    // a bundle, remote node or guest node, which is not run
	HeldBack     Cause = "held-back"      // a restart that backs off, a blocked stop, or a plan that cannot be carried out
	FencingWaits Cause = "fencing-waits"  // fencing that has not succeeded yet
	Exclusion    Cause = "exclusion"      // a condition for mutual exclusion is missing
	Deadlines    Cause = "deadlines"      // a deadline for stopping that cannot be kept
	Unreleased   Cause = "unreleased"     // a takeover waits for a lost node, which may still run resources
	OlderVersion Cause = "older-version"  // a node is refused for its version
	StopCutShort Cause = "stop-cut-short" // a resource did not simply stop when the node lost its lease
	NoReset      Cause = "no-reset"       // --no-watchdog or a test hook may keep the node from being reset
	Conflict     Cause = "conflict"       // a configuration that was forced without quorum, or that lost against another
	NotCounted   Cause = "not-counted"    // a node that is heard and has no vote
	HaCfDiffers  Cause = "hacf-differs"   // the ha.cf of a node differs from the one here, or names other voters
	Haresources  Cause = "haresources"    // haresources differs between nodes, or a resource is no longer in it
	DiskFull     Cause = "disk-full"      // the file system of a state directory is full or cannot be written
	DiskStalled  Cause = "disk-stalled"   // a write to the state directory has been waiting for seconds
	Secrets      Cause = "secrets"        // a node cannot store the secrets, or has not taken the newest
	Metrics      Cause = "metrics"        // the metrics port cannot be opened
)

// WithoutQuorum is the cause of a Problem that tells who serves an address while the node has no quorum.
const WithoutQuorum Cause = "without-quorum"

// The causes of a Problem with an alert, which is its Object.
const (
	AlertUnusable Cause = "alert-unusable" // its program or its secret is missing on the node
	AlertFailed   Cause = "alert-failed"   // the node's last delivery failed
)

// LoadBalancing is the code of what the directors report.
const LoadBalancing = "load-balancing"

// The causes of a Problem with the notify programs of a resource, which is its Object.
const (
	NotifyUnusable Cause = "notify-unusable" // a program is missing on the node, or a setting cannot be read
	NotifyFailed   Cause = "notify-failed"   // the last run on the node failed or did not end in time
)

// The causes of LoadBalancing.
const (
	NoRealServer   Cause = "no-real-server"   // clients of a virtual service reach no real server
	RealServerDown Cause = "real-server-down" // a real server fails its check
	Director       Cause = "director"         // a director has a fault, cannot forward, or is unfit for an address
)

// Report appends a Problem for each text.
func (fs *List) Report(cause Cause, object string, texts ...string) {
	for _, text := range texts {
		*fs = append(*fs, Finding{Level: Degraded, Code: Problem, Cause: cause, Object: object, Text: text})
	}
}

// ConfigLabel begins the sentence about a mistake in the configuration.
const ConfigLabel = "configuration: "

// Sentence is a Problem as it is shown.
func (f Finding) Sentence() string {
	if f.Cause == Config {
		return ConfigLabel + f.Text
	}
	return f.Text
}
