package lrm

import (
	"time"

	"github.com/quorate/quorate/lrm/core"
	"github.com/quorate/quorate/lrm/internal/proc"
	"github.com/quorate/quorate/lrm/internal/unit"
)

// The executor's interface is made of the core's types, which are described there.
type (
	Op          = core.Op
	Result      = core.Result
	Status      = core.Status
	Choice      = core.Choice
	OwnParams   = core.OwnParams
	Traits      = core.Traits
	Leftover    = core.Leftover
	Repeats     = core.Repeats
	Observation = core.Observation
	StopRule    = core.StopRule
	StopPlan    = core.StopPlan
	AddressFate = core.AddressFate
	Progress    = core.Progress
	Released    = core.Released
)

// Return codes of resource agents.
const (
	OK               = core.OK
	ErrGeneric       = core.ErrGeneric
	ErrArgs          = core.ErrArgs
	ErrUnimplemented = core.ErrUnimplemented
	ErrPerm          = core.ErrPerm
	ErrInstalled     = core.ErrInstalled
	ErrConfigured    = core.ErrConfigured
	NotRunning       = core.NotRunning
	RunningPromoted  = core.RunningPromoted
	FailedPromoted   = core.FailedPromoted
	Degraded         = core.Degraded
	DegradedPromoted = core.DegradedPromoted
)

// Values of [Status].
const (
	Pending      = core.Pending
	Done         = core.Done
	Cancelled    = core.Cancelled
	TimedOut     = core.TimedOut
	NotSupported = core.NotSupported
	Failed       = core.Failed
)

// Operations that call no agent, and the parameter that chooses one.
const (
	Pretended     = core.Pretended
	Incoming      = core.Incoming
	PreferBuiltin = core.PreferBuiltin
)

// Values of [Choice].
const (
	ByDefault = core.ByDefault
	Yes       = core.Yes
	No        = core.No
)

// Values of [Observation].
const (
	Unobserved  = core.Unobserved
	Present     = core.Present
	AddressGone = core.AddressGone
	DeviceFree  = core.DeviceFree
	UnitEmpty   = core.UnitEmpty
	CgroupEmpty = core.CgroupEmpty
)

// Values of [AddressFate].
const (
	AddressesWait   = core.AddressesWait
	AddressesReturn = core.AddressesReturn
	AddressesMoved  = core.AddressesMoved
)

// Values of [Released.How].
const (
	ReleasedByStop   = core.ReleasedByStop
	ReleasedByForce  = core.ReleasedByForce
	ReleasedByDemote = core.ReleasedByDemote
	NotReleased      = core.NotReleased
)

// OpKey is [core.OpKey].
func OpKey(resource, op string, interval time.Duration) string {
	return core.OpKey(resource, op, interval)
}

// Expected is [core.Expected].
func Expected(operation string, rc, target int) bool { return core.Expected(operation, rc, target) }

// Program is a program that is executed as the script of an agent is.
type Program = proc.Program

// Unit is a configured resource that systemd may be able to start: a unit, an init script or a file system.
type Unit = unit.Resource

// DropInName is the drop-in that each unit of a resource has on every node.
const DropInName = unit.DropInName
