package nodecore

import (
	"log/slog"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/node/claim"
	"github.com/quorate/quorate/pkg/node/controller"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// Host is the world around a node. No method calls the node back before it returns.
type Host interface {
	Membership
	Executor
	Guard
	Neighbours
	Observer

	// Now may be called by any goroutine.
	Now() time.Time
	// NewID returns an id for a change that has not been used before.
	NewID() string
	// Later runs f on the goroutine of the node. Any goroutine may call it.
	Later(f func())
	// Schedule runs the policy engine; the answer is [controller.Machine.Scheduled].
	Schedule(controller.Schedule)
	// Fence runs a fence agent; the answer is [controller.Machine.Struck].
	Fence(fencing.Order)
	CancelFence(name string)
	// Exit ends the daemon; suicide tells that no-quorum-policy asked for it.
	Exit(suicide bool)
}

// Membership is the membership layer.
type Membership interface {
	Lease() ccm.LeaseState
	QuorumWithout(names []string) bool
	Hears(name string) bool
	// Answers is Hears for a node that also acknowledges the heartbeats of this one.
	Answers(name string) bool
	MayRejoin(name string) bool
	// Send and SendControl deliver to [Node.Message] of a member. A host may skip the
	// encoding of the second by [Node.Control].
	Send(to string, payload []byte)
	SendControl(controller.Send)
	// Propose replicates a change, this node being the DC. Any goroutine may call done.
	Propose(id string, change []byte, done func(error))
	// AfterCommit calls done, on the goroutine of the node and maybe at once, when all that this node has applied
	// as the DC is committed, or its view has ended.
	AfterCommit(done func())
	// AfterStored calls done in the same way, with the answer of [agree.Machine.AwaitStored].
	AfterStored(in ccm.Instance, done func(error))
	// AskFence delivers a request to [Node.AcceptFence] of the DC. reply is called once, on the
	// goroutine of the node and maybe at once, also if the DC is gone or silent.
	AskFence(dc string, r FenceRequest, reply Reply)
	// Certify asks which lost nodes have no lease; the answer is [Node.Certified].
	Certify(ccm.Instance)
	Shun(node string, d time.Duration)
	SetOwner(bool)
}

// Executor is the local resource manager; results go to [Node.Result].
type Executor interface {
	Execute(lrmcore.Op)
	Cancel(resource, name string, interval time.Duration)
	KillMigration(resource string)
	Forget(resource string)
	DropHistory(resource string)
	SetOwnParams(changed map[string]lrmcore.OwnParams)
	SetLimits(actions int, load float64)
	Held() []lrmcore.Leftover
	StopBy(lrmcore.StopPlan)
	Resume(lrmcore.AddressFate)
	Progress() lrmcore.Progress
	// Recording says why the guard may not know all that is active, or returns nil.
	Recording() error
}

// Guard is the process that follows the plan if the daemon does not.
type Guard interface {
	// Instruct returns when the guard can see the plan.
	Instruct(*exclusion.Plan) error
	// Pulse shows that this node is following the plan.
	Pulse()
	// GuardMissing reports whether the guard has died or hangs, and is not replaced yet.
	GuardMissing() bool
	// Intervened returns, once, the end of a lease whose deadline the guard has enforced.
	Intervened() (leaseEnd time.Time, ok bool)
	// SelfFence has the watchdog reset the machine when the daemon has ended.
	SelfFence()
}

// Neighbours is the service network, for addresses that are served without quorum.
type Neighbours interface {
	// Listen has claims of other machines on these fronts delivered to [Node.Claimed].
	Listen([]exclusion.Front)
	// Claim sends packets for a front. A probe or notice is answered by [Node.Probed].
	Claim(front string, send claim.Send, rank int)
	// Renew extends the lifetimes of the addresses that are served without a lease.
	Renew()
}

// Observer is told what happens.
type Observer interface {
	Log(level slog.Level, component, text string)
	StatusChanged()
	Fenced(controller.Fenced)
	AttributeWritten(name, value string)
	Released(lrmcore.Released)
}
