package finding

const resources section = "Resources"

const (
	retry       = "remove the cause, then run: quorate resource retry $resource"
	retryOrphan = "it is no longer configured: stop it by hand, then run: quorate resource retry --force $resource"
	unwatched   = " monitor: if it fails, nothing notices and nothing takes over"
)

var retries = does{{Do: Retry, Resource: "$resource"}}

// NeedsTime adds a longer timeout to the remedy for an operation that has timed out.
func (f Finding) NeedsTime(operation, timeout string) Finding {
	o := Operation{Do: SetOp, Resource: f.Subject, Name: operation + ".timeout", Value: timeout}
	f.Remedy += "; if it only needs more time, first: quorate resource set " + o.Resource + " --op " + o.Name + "=" + o.Value
	f.Operations = append([]Operation{o}, f.Operations...)
	return f
}

// What is wrong with a resource.
var (
	ResourceDown = resources.declare(Kind{code: "resource-down", level: Down, mild: Degraded, meaning: "the agent failed, or no node is allowed; degraded for a fence device, a check or a director, or if an unmanaged or disabled resource is in an unknown state",
		args: "resource state", subject: "resource", text: "$resource is $state", remedy: retry, does: retries})
	OrphanDown      = ResourceDown.variant(Kind{remedy: retryOrphan, does: retries})
	ResourceNowhere = ResourceDown.variant(Kind{remedy: "quorate why $resource"})
	StopBlocked     = ResourceDown.variant(Kind{args: "resource node ordering first quoted",
		text: "$resource cannot leave $node: the ordering $ordering waits for a demotion of $first, which is not promoted there", remedy: `cibadmin --modify --xml-text '<rsc_order id=$quoted kind="Optional"/>'`})

	ResourceFailed = resources.declare(Kind{code: "resource-failed", level: Degraded, mild: Warning, meaning: "an operation has failed; a warning after 10 minutes, unless it keeps the resource off the node",
		args: "resource failure", subject: "resource", text: "$failure", remedy: retry, does: retries})
	OrphanFailed     = ResourceFailed.variant(Kind{remedy: retryOrphan, does: retries})
	FailureTolerated = ResourceFailed.variant(Kind{remedy: "it is not restarted for that; when the condition has ended, clear this with: quorate resource retry $resource", does: retries})
	ResourceBarred   = ResourceFailed.variant(Kind{args: "resource node failure", text: "$resource cannot run on $node: $failure"})
	OrphanBarred     = ResourceBarred.variant(Kind{remedy: retryOrphan, does: retries})

	ResourcePending = resources.declare(Kind{code: "resource-pending", level: Down, mild: Warning, meaning: "it starts, stops, moves or changes its role; down if clients wait for that after a failure or the loss of a node",
		args: "resource state", subject: "resource", text: "$resource is $state", remedy: "wait; quorate events --follow shows the outcome"})
	BeingPromoted = ResourcePending.variant(Kind{args: "resource nodes", text: "$resource is being promoted on $nodes"})
	BeingDemoted  = ResourcePending.variant(Kind{args: "resource nodes", text: "$resource is being demoted on $nodes, and may not serve"})

	NotPromoted = resources.declare(Kind{code: "not-promoted", level: Down, meaning: "no instance is promoted: a score is missing, a constraint forbids it, or it is still to come",
		args: "resource clone why", subject: "resource", text: "$resource is promoted on no node$why", remedy: "quorate why $clone"})
	DRBDNotPromoted    = NotPromoted.variant(Kind{remedy: "quorate why $clone; if drbdadm status shows no UpToDate disk, bring back the other node, which may have newer data"})
	PromotedOnLostNode = NotPromoted.variant(Kind{args: "resource clone nodes", text: "$resource is promoted on no member, and may still be promoted on $nodes"})

	MultipleActive = resources.declare(Kind{code: "multiple-active", level: Degraded, meaning: "a resource runs twice",
		args: "resource nodes", subject: "resource", text: "$resource is active on $nodes at once", remedy: "make sure that only the cluster starts it"})
	UnmanagedTwice = MultipleActive.variant(Kind{remedy: "the cluster leaves it alone now: stop it on all nodes but one, or let the cluster manage it again"})
	SeveralLeaders = resources.declare(Kind{code: "several-leaders", level: Degraded, meaning: "a check that a resource [follows](addresses.md#following-a-leader) passes on more than one node",
		args: "resource check nodes", subject: "resource", text: "$resource follows the check $check, which passes on $nodes at once; it stays where it is",
		remedy: "have the service demote all but one of them; if $resource is on the wrong one: quorate resource move $resource NODE --for 1m"})
	EnabledAtBoot = resources.declare(Kind{code: "enabled-at-boot", level: Warning, meaning: "systemd starts a unit that lacks [its drop-in](agents.md#systemd-units), or `/etc/fstab` mounts a managed file system",
		args: "resource node unit", subject: "resource", text: "$unit is managed by the cluster but also enabled in systemd on $node: after a reboot it would run twice", remedy: "on $node: systemctl disable $unit"})
	MountedAtBoot = EnabledAtBoot.variant(Kind{args: "resource node directory",
		text: "$directory is managed by the cluster but also in /etc/fstab on $node: after a reboot it would be mounted twice", remedy: "remove the line, or add the option noauto"})

	Unmanaged = resources.declare(Kind{code: "unmanaged", level: Warning, meaning: "a resource is not recovered", args: "resource holder", subject: "resource",
		text: "$resource is unmanaged: it is not recovered if it fails", remedy: "quorate resource maintenance $holder off", does: does{{Do: EndMaintenance, Resource: "$holder"}}})
	NoMonitor = resources.declare(Kind{code: "no-monitor", level: Warning, meaning: "an active resource, or its promoted role, has no monitor; fence devices and haresources mode are exempt",
		args: "resource", subject: "resource", text: "$resource has no" + unwatched, remedy: "quorate resource set $resource --op monitor.interval=10s", does: does{{Do: SetOp, Resource: "$resource", Name: "monitor.interval", Value: "10s"}}})
	MonitorDisabled   = NoMonitor.variant(Kind{args: "resource", text: "$resource has a disabled" + unwatched, remedy: "quorate resource set $resource --op monitor.enabled=true", does: does{{Do: SetOp, Resource: "$resource", Name: "monitor.enabled", Value: "true"}}})
	NoPromotedMonitor = NoMonitor.variant(Kind{args: "resource",
		text: "$resource has no monitor for the role Promoted: if that instance fails, no other is promoted", remedy: "add a monitor with role=Promoted and an interval of its own"})
	MoreUnmonitored = NoMonitor.variant(Kind{args: "count", text: "and $count more without a monitor", remedy: "add the monitors above, and the next are named"})

	ForgottenBan = resources.declare(Kind{code: "forgotten-ban", level: Warning, meaning: "a ban without an end", args: "resource node constraint", subject: "resource",
		text: "$resource is banned from $node without an end ($constraint), even if no other node is left", remedy: "quorate resource clear $resource", does: does{{Do: ClearMoves, Resource: "$resource"}}})
	ForgottenMove = ForgottenBan.variant(Kind{code: "forgotten-move", meaning: "a move without an end", args: "resource node constraint",
		text: "$resource is pinned to $node by a move ($constraint), and goes back whenever $node returns"})

	Mistake         = resources.declare(Kind{code: "config", level: Warning, meaning: "a mistake in the configuration; degraded in haresources", args: "id text", subject: "id", text: "$text"})
	NamesNoNode     = Mistake.variant(Kind{remedy: "correct the name, or remove what refers to it"})
	BadResourceLine = Mistake.variant(Kind{level: Degraded, args: "node file line text", subject: "node",
		text: "on $node: $file:$line: $text", remedy: "correct the line on all nodes, or install the script; then: quorate reload"})
	// The doctor gives these two obstacles codes of their own.
	LacksAgent  = Unfit.variant(Kind{section: resources, code: string(AgentMissing), level: Degraded, meaning: "`doctor` finds that a node lacks an agent"})
	LacksSecret = Unfit.variant(Kind{section: resources, code: string(SecretMissing), level: Degraded, meaning: "`doctor` finds that a node lacks a secret; `cibsecret sync` sends it"})
	LacksScript = BadResourceLine.variant(Kind{code: LacksAgent.code})

	NoCarrier = resources.declare(Kind{code: "no-carrier", level: Degraded, meaning: "the interface of an address has lost its link", args: "node interface resources", subject: "node",
		text: "$interface on $node has no carrier, so that node cannot serve $resources", remedy: "check the cable and the switch port, and that the interface exists and is up; no cleanup is needed afterwards"})
	LifetimeDisturbsNTP = resources.declare(Kind{code: "address-lifetime", level: Warning, meaning: "an address's [lifetime](exclusion.md#address-lifetimes) disturbs ntpd or dnsmasq",
		args: "node addresses deadtime seconds otherwise", subject: "node", remedy: "set deadtime to at least $seconds, or use chrony$otherwise",
		text: "ntpd on $node may never answer on $addresses: it looks for new addresses after two seconds without a change, and at deadtime $deadtime their lifetimes are renewed more often"})
	LifetimeHandedOut = LifetimeDisturbsNTP.variant(Kind{args: "node addresses otherwise", remedy: "write the prefix in dhcp-range instead$otherwise",
		text: "dnsmasq on $node has a dhcp-range with constructor:, which hands the lifetime of $addresses, a few seconds, to its clients"})
	LifetimeMayBeHandedOut = LifetimeDisturbsNTP.variant(Kind{args: "node addresses error", remedy: "make sure that no dhcp-range has constructor:",
		text: "dnsmasq on $node may hand the lifetime of $addresses, a few seconds, to its clients; its configuration was not checked: $error"})

	StandbyLogsError = resources.declare(Kind{code: string(NotReplicating), level: Warning, meaning: "`doctor` quotes why a PostgreSQL standby does not replicate; this needs `logging_collector = on`",
		args: "resource node why file", subject: "resource", text: "$resource on $node does not replicate: $why", remedy: "correct that; the server's log is $file"})
)
