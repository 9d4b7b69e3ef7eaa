package finding

const problems section = "What a daemon reports"

// Problem is what a daemon reports about itself and its peers. The daemon makes its own node the subject.
var Problem = problems.declare(Kind{code: "problem", level: Degraded, args: "object text", object: "object", text: "$text"})

// The problems that another layer puts into words, for [List.Report].
var (
	Config       = Problem.variant(Kind{cause: "config", meaning: "a mistake in the configuration"})
	Unsupported  = Problem.variant(Kind{cause: "unsupported", meaning: "a bundle, remote node or guest node, which is not run"})
	HeldBack     = Problem.variant(Kind{cause: "held-back", meaning: "a restart that backs off, a blocked stop, or a plan that cannot be carried out"})
	Deadlines    = Problem.variant(Kind{cause: "deadlines", meaning: "a deadline for stopping that cannot be kept"})
	Unreleased   = Problem.variant(Kind{cause: "unreleased", meaning: "a takeover waits for a lost node, which may still run resources"})
	OlderVersion = Problem.variant(Kind{cause: "older-version", meaning: "a node is [refused](operations.md#upgrade) for its version"})
	StopCutShort = Problem.variant(Kind{cause: "stop-cut-short", meaning: "a resource did not simply stop when its node lost the lease"})
	NoReset      = Problem.variant(Kind{cause: "no-reset", meaning: "`--no-watchdog` or a test hook may keep the node from being reset"})
	Conflict     = Problem.variant(Kind{cause: "conflict", meaning: "a configuration was forced without quorum, or lost against another"})
	NotCounted   = Problem.variant(Kind{cause: "not-counted", meaning: "a node is heard and has no vote"})
	HaCfDiffers  = Problem.variant(Kind{cause: "hacf-differs", meaning: "a node's ha.cf differs from the one here, or names other voters"})
	Haresources  = Problem.variant(Kind{cause: "haresources", meaning: "haresources differs between nodes, or a resource is no longer in it"})
	Metrics      = Problem.variant(Kind{cause: "metrics", meaning: "the metrics port cannot be opened"})
)

// The other problems.
var (
	ForeignHaCf = HaCfDiffers.variant(Kind{args: "node", object: "node",
		text: "ha.cf of $node differs from the one here in more than its own links: make the files equal and restart the node whose file is wrong"})
	AwaitsConfirmation = Unreleased.variant(Kind{args: "node text", object: "node", text: "$text", does: does{{Do: ConfirmOff, Node: "$node"}}})
	ShortDeadline      = Deadlines.variant(Kind{args: "node text resource timeout", object: "node", text: "$text",
		does: does{{Do: SetMeta, Resource: "$resource", Name: "release-timeout", Value: "$timeout"}}})
	StartsWait   = Deadlines.variant(Kind{args: "node", object: "node", text: "starts on $node wait: its deadlines cannot be written to the disks of a quorum"})
	FencingWaits = Problem.variant(Kind{cause: "fencing-waits", meaning: "fencing has not succeeded yet",
		args: "node action why", object: "node", text: "fencing of $node ($action) waits: $why", remedy: "quorate why $node shows what can fence it", does: does{{Do: ConfirmOff, Node: "$node"}}})
	Exclusion = Problem.variant(Kind{cause: "exclusion", meaning: "a condition for [exclusion](exclusion.md) is missing; `status` has a line for it instead",
		args: "node state", object: "node", text: "exclusion $state"})
	WithoutQuorum = Problem.variant(Kind{cause: "without-quorum", meaning: "who [serves an address](without-quorum.md) without quorum; `status` says it with `no-quorum`",
		args: "node resources", object: "node", text: "served without quorum on $node, until another node claims it: $resources"})
	ServedElsewhere = WithoutQuorum.variant(Kind{args: "resources", text: "another machine answers for what is served without quorum: $resources"})

	DiskFull = Problem.variant(Kind{cause: "disk-full", meaning: "a state directory is full or cannot be written", args: "node text", object: "node", text: "$node: $text"})
	PeerFull = DiskFull.variant(Kind{args: "node", remedy: "free some space on $node",
		text: "$node says that the file system of its state directory is full: it takes no changes, and is the DC only if no other member can be; crm_mon there tells more"})
	StateUnwritable = DiskFull.variant(Kind{args: "node error", remedy: "see dmesg on $node; repair the file system and mount it read-write",
		text: "$node cannot write to its state directory ($error): its daemon may end at the next change of membership or configuration"})
	DiskStalled = Problem.variant(Kind{cause: "disk-stalled", meaning: "a write to the state directory has waited for 3 s; [resources keep running](dev/protocol.md#a-stalled-disk)", args: "node", object: "node",
		text: "the disk of the state directory of $node does not complete writes: resources keep running, but changes wait while a quorum needs that disk", remedy: "see dmesg on $node, and check its storage"})

	SecretsUnstored = Problem.variant(Kind{cause: "secrets", meaning: "a node cannot store the secrets, or has not taken the newest",
		args: "node error", object: "node", text: "$node cannot store the secrets, so its agents may use old ones; it keeps trying: $error"})
	SecretsUnsent = SecretsUnstored.variant(Kind{args: "node", text: "$node has not taken the newest secrets; they are sent again until it does, and cibsecret sync tells why"})

	AlertUnusable = Problem.variant(Kind{cause: "alert-unusable", meaning: "an [alert](alerts.md#broken-alerts) lacks its program or secret",
		args: "alert node error", object: "alert", text: "alert $alert cannot work on $node: $error"})
	AlertFailed = Problem.variant(Kind{cause: "alert-failed", meaning: "an alert's last delivery failed",
		args: "alert node error", object: "alert", text: "alert $alert has failed on $node: $error", remedy: "correct that, then: quorate alert test $alert"})
	NotifyUnusable = Problem.variant(Kind{cause: "notify-unusable", meaning: "a [notify program](addresses.md#notify-programs) cannot run",
		args: "resource node error", object: "resource", text: "the notify program of $resource cannot run on $node: $error"})
	NotifyFailed = Problem.variant(Kind{cause: "notify-failed", meaning: "a notify program's last run failed", args: "resource node error", object: "resource",
		text: "the notify program of $resource has failed on $node: $error", remedy: "correct that, and run it by hand if it is still needed; the next run that succeeds ends this report"})
)

// ConfigLabel begins the sentence about a mistake in the configuration.
const ConfigLabel = "configuration: "

// Sentence is a Problem as it is shown.
func (f Finding) Sentence() string {
	if f.Is(Config) {
		return ConfigLabel + f.Text
	}
	return f.Text
}
