package lrm

import (
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
	"github.com/quorate/quorate/lrm/unit"
)

// The executor's interface is made of the core's types, which are described there.
type (
	Op          = lrmcore.Op
	Result      = lrmcore.Result
	Status      = lrmcore.Status
	Choice      = lrmcore.Choice
	OwnParams   = lrmcore.OwnParams
	Traits      = lrmcore.Traits
	Leftover    = lrmcore.Leftover
	Repeats     = lrmcore.Repeats
	Observation = lrmcore.Observation
	StopRule    = lrmcore.StopRule
	StopPlan    = lrmcore.StopPlan
	AddressFate = lrmcore.AddressFate
	Progress    = lrmcore.Progress
	Released    = lrmcore.Released
)

// Return codes of resource agents.
const (
	OK               = lrmcore.OK
	ErrGeneric       = lrmcore.ErrGeneric
	ErrArgs          = lrmcore.ErrArgs
	ErrUnimplemented = lrmcore.ErrUnimplemented
	ErrPerm          = lrmcore.ErrPerm
	ErrInstalled     = lrmcore.ErrInstalled
	ErrConfigured    = lrmcore.ErrConfigured
	NotRunning       = lrmcore.NotRunning
	RunningPromoted  = lrmcore.RunningPromoted
	FailedPromoted   = lrmcore.FailedPromoted
	Degraded         = lrmcore.Degraded
	DegradedPromoted = lrmcore.DegradedPromoted
)

// Values of [Status].
const (
	Pending      = lrmcore.Pending
	Done         = lrmcore.Done
	Cancelled    = lrmcore.Cancelled
	TimedOut     = lrmcore.TimedOut
	NotSupported = lrmcore.NotSupported
	Failed       = lrmcore.Failed
)

// Operations that call no agent, and the parameter that chooses one.
const (
	Pretended     = lrmcore.Pretended
	Incoming      = lrmcore.Incoming
	PreferBuiltin = lrmcore.PreferBuiltin
)

// Values of [Choice].
const (
	ByDefault = lrmcore.ByDefault
	Yes       = lrmcore.Yes
	No        = lrmcore.No
)

// Values of [Observation].
const (
	Unobserved  = lrmcore.Unobserved
	Present     = lrmcore.Present
	AddressGone = lrmcore.AddressGone
	DeviceFree  = lrmcore.DeviceFree
	UnitEmpty   = lrmcore.UnitEmpty
	CgroupEmpty = lrmcore.CgroupEmpty
)

// Values of [AddressFate].
const (
	AddressesWait   = lrmcore.AddressesWait
	AddressesReturn = lrmcore.AddressesReturn
	AddressesMoved  = lrmcore.AddressesMoved
)

// Values of [Released.How].
const (
	ReleasedByStop   = lrmcore.ReleasedByStop
	ReleasedByForce  = lrmcore.ReleasedByForce
	ReleasedByDemote = lrmcore.ReleasedByDemote
	NotReleased      = lrmcore.NotReleased
)

// OpKey is [lrmcore.OpKey].
func OpKey(resource, op string, interval time.Duration) string {
	return lrmcore.OpKey(resource, op, interval)
}

// Expected is [lrmcore.Expected].
func Expected(operation string, rc, target int) bool { return lrmcore.Expected(operation, rc, target) }

// Program is a program that is executed as the script of an agent is.
type Program = proc.Program

// Unit is a configured resource that systemd may be able to start: a unit, an init script or a file system.
type Unit = unit.Resource

// DropInName is the drop-in that each unit of a resource has on every node.
const DropInName = unit.DropInName
