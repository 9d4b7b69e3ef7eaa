package lrmcore

import (
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/pkg/fencing"
)

// Activates tells operations that make a resource active.
func Activates(name string) bool {
	return name == "start" || name == "promote" || name == "migrate_from" || name == Incoming
}

// SameAgent reports whether two operations have the same class, provider and type.
func SameAgent(a, b *Op) bool {
	return a.Class == b.Class && a.Provider == b.Provider && a.Type == b.Type
}

// IsProbe tells the operation that asks whether a resource is active here.
func IsProbe(op *Op) bool { return op.Name == "monitor" && op.Interval == 0 }

// sharingAgents launch what has to outlive their resource: a mail on its way, the copy of a list of
// connections, or a daemon for the whole node, such as iscsid, mdmon, dmeventd or rpcbind.
var sharingAgents = []string{"MailTo", "portblock", "iscsi", "Raid1", "mdraid", "ManageRAID", "LVM", "LVM-activate", "vdo-vol", "nfsserver", "nfsnotify"}

// KeepsProcesses reports whether neither the stop of a resource nor force ends what its agent has left.
func (op *Op) KeepsProcesses() bool {
	if op.KeepProcesses != ByDefault {
		return op.KeepProcesses == Yes
	}
	if op.Class == "systemd" || op.Unit != "" {
		return op.Shared
	}
	return (op.Class == "ocf" || op.Class == "heartbeat") && slices.Contains(sharingAgents, op.Type)
}

// CheckLevel is the operation attribute passed on as a variable of its own.
const CheckLevel = "OCF_CHECK_LEVEL"

// LevelOf returns OCF_CHECK_LEVEL of the operation, "" when it has none.
func LevelOf(op *Op) string {
	if v := op.Params[CheckLevel]; v != "" {
		return v
	}
	return op.Params["CRM_meta_"+CheckLevel]
}

// Fail completes a result with an error.
func Fail(r Result, rc int, reason string) Result {
	r.RC, r.Status, r.ExitReason = rc, Failed, reason
	return r
}

// Hide takes secrets out of what an agent says, and out of the command lines of what it
// runs: both go into logs and the status.
func (o *Op) Hide(said string) string {
	return fencing.Hide(said, o.Params, o.Class == "stonith")
}

// OpKey returns RESOURCE_OPERATION_INTERVAL with the interval in milliseconds,
// the name of an operation in histories and graphs.
func OpKey(resource, op string, interval time.Duration) string {
	return resource + "_" + op + "_" + strconv.FormatInt(interval.Milliseconds(), 10)
}

// IsMount reports whether a resource is a file system that force can unmount.
func IsMount(op *Op) bool {
	_, forcible := agents.LookupReleaser(op.Class, op.Provider, op.Type)
	return forcible && op.Type == "Filesystem"
}

// PreferBuiltin is the parameter that, set to "true", asks for the built-in agent
// although a script is installed. It is part of the operation so that the guard, and a
// stop after the option has changed, use the agent that started the resource.
const PreferBuiltin = "CRM_meta_prefer_builtin_agents"

// ChangesState tells operations after which recurring ones no longer apply.
func ChangesState(op *Op) bool {
	if op.Interval > 0 {
		return false
	}
	switch op.Name {
	case "start", "stop", "promote", "demote", "migrate_to", "migrate_from":
		return true
	}
	return false
}

// Key is RESOURCE_OPERATION_INTERVALms.
func (o *Op) Key() string { return OpKey(o.Resource, o.Name, o.Interval) }
