package lrm

import (
	"time"

	"github.com/quorate/quorate/agents"
)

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

// Op is one operation to execute.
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
	// NeverRan is set by the executor, in stops and in its journal: on this node the
	// resource was neither started successfully nor found running. StartRC is the return
	// code of the start that failed, 0 if none was tried, -1 if it was killed.
	// In the result of a start it tells that the agent was not called.
	NeverRan bool `json:",omitempty"`
	StartRC  int  `json:",omitempty"`
	// StopKilled, Incoming, Unit and Unreachable are the executor's too. StopKilled: a stop was
	// killed, so the success of the next one proves nothing. Incoming: a migration may still
	// bring the resource here. Unit is the unit of systemd behind an init script or an alias. Unreachable:
	// the service is out of reach, so force cannot release it.
	StopKilled  bool   `json:",omitempty"`
	Incoming    bool   `json:",omitempty"`
	Unit        string `json:",omitempty"`
	Unreachable bool   `json:",omitempty"`
	// Containers are the executor's too: those that the units of the resource have started.
	Containers []Container `json:",omitempty"`
	// Wrappers are the executor's too: the units of the resource whose service runs outside their cgroups.
	Wrappers []string `json:",omitempty"`
	// WrapperFailed is the executor's too: the ExecStop= of one of them has failed, which systemd may have forgotten since.
	WrapperFailed bool `json:",omitempty"`
	// Device is the executor's too: where the device of a file system was when it was mounted. A link
	// to it may vanish or change.
	Device string `json:",omitempty"`
	// Devices are the executor's too: those of the mounts that stop with a unit, each with its mount point.
	Devices map[string]string `json:",omitempty"`
	// PullsIn is the executor's too: the other resources that a unit wants or requires.
	PullsIn []string `json:"-"`
	// Mount is the executor's too: the mount of a file system, whose path may come to lead elsewhere.
	Mount agents.Mount `json:",omitempty"`
	// StopLost is the executor's too: nobody saw how a start or stop of an earlier daemon ended.
	StopLost bool `json:",omitempty"`
	// StopFailed is the executor's too: a stop has failed or was killed since the start.
	StopFailed bool `json:",omitempty"`
	// RoleLost is the executor's too: a promotion or demotion was killed, or a demotion has failed. It may
	// still take effect, so a probe cannot tell the role.
	RoleLost bool `json:",omitempty"`
	// Migrated is the executor's too: the resource has migrated away, and only the stop that ends the migration is missing.
	Migrated bool `json:",omitempty"`
	// Shared tells that no other node takes the resource over, so its stop may leave what KillMode= spares.
	Shared bool `json:",omitempty"`
	// KeepProcesses is the meta attribute keep-processes: what the agent has launched may outlive the resource.
	KeepProcesses Choice `json:",omitempty"`
	// OwnParams are those of the resource's stop, demote and notify. They are recorded for operations that no DC commands.
	OwnParams OwnParams `json:",omitempty"`
	// cleanedUp is, in the probe after a cleanup, what was known of the resource.
	cleanedUp *Op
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

	// told, if not zero, is the timeout that the agent is told in place of Timeout.
	told time.Duration
	// hurried tells an operation of a stop sequence that has a deadline.
	hurried bool
}

// Key is RESOURCE_OPERATION_INTERVALms.
func (o *Op) Key() string { return OpKey(o.Resource, o.Name, o.Interval) }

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
	// unlaunched tells that no process of the agent was started, so none can have been killed.
	unlaunched bool
	// repeatable tells a failed stop whose service has ended since.
	repeatable bool
}

// Succeeded tells whether an operation was carried out and ended with [OK].
func (r *Result) Succeeded() bool { return r.Status == Done && r.RC == OK }
