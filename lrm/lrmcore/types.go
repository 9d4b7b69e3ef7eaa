package lrmcore

import "time"

// Return codes of resource agents (OCF Resource Agent API 1.1).
const (
	OK               = 0
	ErrGeneric       = 1
	ErrArgs          = 2
	ErrUnimplemented = 3
	ErrPerm          = 4
	ErrInstalled     = 5
	ErrConfigured    = 6
	NotRunning       = 7
	RunningPromoted  = 8
	FailedPromoted   = 9
	Degraded         = 190
	DegradedPromoted = 191
)

// Status is how an operation ended, as op-status of the CIB has it.
type Status int

// Values of Status.
const (
	Pending      Status = -1
	Done         Status = 0
	Cancelled    Status = 1
	TimedOut     Status = 2
	NotSupported Status = 3
	Failed       Status = 4
)

// Pretended is the operation that fails without an agent: an administrator wants to
// see what becomes of a failure (crm_resource --fail).
const Pretended = "asyncmon"

// Incoming is the operation that announces a migration to its target, which holds the
// resource from then on. No agent is called.
const Incoming = "migrate_expect"

// Choice is a boolean setting whose default depends on the agent.
type Choice int

// Values of Choice.
const (
	ByDefault Choice = iota
	Yes
	No
)

// Op is one operation to execute: the command, and the [Holding] that the executor adds to it.
type Op struct {
	// Resource is the name under which the history is kept.
	Resource              string
	Class, Provider, Type string
	// Name is start, stop, monitor, promote, demote, notify, migrate_to, …
	Name       string
	Interval   time.Duration
	Timeout    time.Duration
	StartDelay time.Duration
	// Params are agent parameters, without the prefix OCF_RESKEY_. CRM_meta_*
	// entries are passed on as they are, and OCF_CHECK_LEVEL as itself.
	Params map[string]string
	// TransitionKey is "action:transition:target-rc:uuid", kept in the history.
	TransitionKey string
	// Serial orders the commands of one view; OnDone gets it back.
	Serial uint64
	// HandBack marks the probe of a removed resource. If that is unmanaged and found running, the node no longer holds it.
	HandBack bool `json:"-"`
	// Spares tells that a failed stop must not get the node fenced. The journal keeps it for a removed resource.
	Spares bool `json:",omitempty"`
	// Shared tells that no other node takes the resource over, so its stop may leave what KillMode= spares.
	Shared bool `json:",omitempty"`
	// KeepProcesses is the meta attribute keep-processes: what the agent has launched may outlive the resource.
	KeepProcesses Choice `json:",omitempty"`
	// OwnParams are those of the resource's stop, demote and notify. They are recorded for operations that no DC commands.
	OwnParams OwnParams `json:",omitempty"`
	// Unmanaged tells a probe that the resource must not be stopped.
	Unmanaged bool `json:"-"`
	// Needed tells it the same until a cleanup, because an unmanaged resource on this node needs it.
	Needed bool `json:"-"`
	// StopTimeout is that of the resource's stop, which a probe may have to wait for or to run.
	StopTimeout time.Duration `json:"-"`
	// Tolerant tells a probe of an active resource to leave a failure to the recurring monitor.
	Tolerant bool `json:"-"`
	// WithoutLease lets an operation pass while everything is being stopped: a probe, or one on
	// what is served without quorum.
	WithoutLease bool `json:"-"`
	// Unrecorded, if set, is why the guard cannot learn of an operation that would make the
	// resource active. That operation then fails without its agent.
	Unrecorded error `json:"-"`

	Holding

	// The core sets the rest for one execution.

	// CleanedUp is, in the probe after a cleanup, what was known of the resource.
	CleanedUp *Op `json:"-"`
	// Told, if not zero, is the timeout that the agent is told in place of Timeout.
	Told time.Duration `json:"-"`
	// Hurried tells an operation of a stop sequence that has a deadline.
	Hurried bool `json:"-"`
}

// Result is what became of an operation.
type Result struct {
	Op     Op
	CallID int
	RC     int
	Status Status
	// ExitReason is the agent's own sentence (ocf-exit-reason, or a line of its output), Output the end
	// of what it printed (bounded).
	ExitReason, Output string
	// LastRun is when it began, LastRCChange when this RC was first seen.
	LastRun, LastRCChange time.Time
	ExecTime, QueueTime   time.Duration
	// Recurring tells that this is a repeat of a recurring operation.
	Recurring bool
	// Traits are what the agent says of its parameters, nil when it is not known
	// or does not matter for the operation.
	Traits *Traits
	// Refused tells that the gate or a release of everything kept the operation
	// from being executed: nothing was tried, so nothing is known to be broken.
	Refused bool
	// Seen is what was observed after force, or after a stop.
	Seen Observation
	// AlsoStopped are the other active resources that a stop has probably ended too.
	AlsoStopped []string `json:"-"`
	// Tolerated tells that an [Op.Tolerant] probe has failed, although its code says otherwise.
	Tolerated bool `json:"-"`
	// Unlaunched tells that no process of the agent was started, so none can have been killed.
	Unlaunched bool `json:"-"`
	// Repeatable tells a failed stop whose service has ended since.
	Repeatable bool `json:"-"`
}

// Succeeded tells whether an operation was carried out and ended with [OK].
func (r *Result) Succeeded() bool { return r.Status == Done && r.RC == OK }

// Traits are what the meta-data of an agent says of its parameters.
type Traits struct {
	// Reloads tells that the agent can take new values of some parameters without
	// a restart (it advertises reload-agent and a reloadable parameter).
	Reloads bool
	// Restart are the parameters that need a restart, Private those whose values
	// are secrets, both in the order of the meta-data.
	Restart, Private []string
}

// Unit is a configured resource that systemd may be able to start: a unit, an init script or a file system.
type Unit struct {
	// Op has its name, agent and parameters, and [Op.Shared] and [Op.Unmanaged].
	Op Op
	// Follows are those of the others that run on its node, start before it and stop after it.
	Follows []string
}
