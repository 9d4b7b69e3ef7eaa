package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"
	"uuid"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/daemon/guard"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/node/controller"
	"github.com/quorate/quorate/pkg/node/exclusion"
	"github.com/quorate/quorate/pkg/node/nodecore"
)

// coreHost is the daemon as its node core sees it: a [nodecore.Host].
type coreHost struct {
	*Daemon
	*lrm.LRM
	layer *ccm.Node
	life  context.Context
	// intervened is the last intervention of the guard that the core was told of.
	intervened int64
}

// wallTime converts a time of CLOCK_BOOTTIME.
func wallTime(boot int64) time.Time { return time.Now().Add(time.Duration(boot - ccm.Boottime())) }

func (h *coreHost) Now() time.Time { return time.Now() }
func (h *coreHost) NewID() string  { return uuid.New().String() }

// Later does not wait: the caller may be the owner goroutine itself.
func (h *coreHost) Later(f func()) { go h.call(f) }

func (h *coreHost) Schedule(e controller.Schedule) { go h.schedule(e) }

func (h *coreHost) Fence(o fencing.Order) {
	ctx, cancel := context.WithCancelCause(h.life)
	h.strikes[o.Name()] = cancel
	go func() {
		defer cancel(nil)
		h.strike(ctx, o)
	}()
}

func (h *coreHost) CancelFence(name string) {
	if cancel := h.strikes[name]; cancel != nil {
		cancel(errReturned)
	}
}

func (h *coreHost) Exit(suicide bool) {
	h.fencing = suicide
	h.leave()
}

func (h *coreHost) Lease() ccm.LeaseState {
	lease, _ := h.layer.Lease()
	return lease
}

func (h *coreHost) MayRejoin(name string) bool        { return h.layer.MayRejoin(name) }
func (h *coreHost) Answers(name string) bool          { return h.layer.Answers(name) }
func (h *coreHost) Hears(name string) bool            { return h.layer.Hears(name) }
func (h *coreHost) QuorumWithout(names []string) bool { return h.layer.QuorumWithout(names) }
func (h *coreHost) Send(to string, payload []byte)    { h.outbox.Send(to, payload) }
func (h *coreHost) SendControl(e controller.Send)     { h.outbox.Send(e.To, nodecore.ControlPayload(e)) }
func (h *coreHost) Shun(node string, d time.Duration) { h.layer.Shun(node, d) }

func (h *coreHost) SetOwner(owner bool) { h.layer.SetOwner(owner) }

func (h *coreHost) Propose(id string, op []byte, done func(error)) {
	go func() {
		if c, ok := nodecore.DecodeVoter(op); ok {
			ctx, cancel := context.WithTimeout(h.life, h.voterBound())
			defer cancel()
			done(h.layer.ChangeVoter(ctx, id, c))
			return
		}
		ctx, cancel := context.WithTimeout(h.life, nodecore.EditTimeout)
		defer cancel()
		done(inNextView(ctx, func() error {
			_, err := h.layer.Propose(ctx, id, op)
			return err
		}))
	}()
}

func (h *coreHost) AfterCommit(done func()) {
	go func() {
		h.layer.AwaitCommit(h.life)
		h.call(done)
	}()
}

func (h *coreHost) AfterStored(in ccm.Instance, done func(error)) {
	go func() {
		err := h.layer.AwaitStored(h.life, in)
		h.call(func() { done(err) })
	}()
}

// inNextView repeats a request during a change of the membership, which may have begun since the event loop passed it on.
func inNextView(ctx context.Context, request func() error) error {
	err := request()
	for errors.Is(err, agree.ErrChanging) && ctx.Err() == nil {
		time.Sleep(10 * time.Millisecond)
		err = request()
	}
	return err
}

func (h *coreHost) Certify(in ccm.Instance) {
	go func() {
		ctx, cancel := context.WithTimeout(h.life, time.Second)
		defer cancel()
		expired, err := h.layer.Certify(ctx, in)
		if err != nil {
			h.log.Debug(fmt.Sprintf("certificate for view %d: %v", in.Number, err))
		}
		h.call(func() { h.node.Certified(in, expired) })
	}()
}

func (h *coreHost) Execute(op lrmcore.Op) {
	h.v1.executing(&op)
	h.LRM.Execute(op)
}

func (h *coreHost) Instruct(plan *exclusion.Plan) error {
	h.addrs.follow(plan)
	in := h.agentSetup
	in.Plan = plan
	return h.guard.Instruct(in)
}

// Pulse is withheld by a daemon that cannot run agents, so that the guard takes its stops over.
func (h *coreHost) Pulse() {
	if !outOfDescriptors() {
		h.guard.State.Begun(h.guard.State.Stop())
	}
}

func (h *coreHost) GuardMissing() bool { return h.guard.Missing() != "" }

func (h *coreHost) SelfFence() { h.guard.State.Fence() }

func (h *coreHost) Intervened() (time.Time, bool) {
	leaseEnd := h.guard.State.Cut()
	if leaseEnd == h.intervened {
		return time.Time{}, false
	}
	h.intervened = leaseEnd
	return wallTime(leaseEnd), true
}

func (h *coreHost) Log(level slog.Level, component, text string) {
	if h.log.Enabled(h.life, level) { // Logger.Log would also look up the caller
		r := slog.NewRecord(time.Now(), level, text, 0)
		r.AddAttrs(slog.String("component", component))
		_ = h.log.Handler().Handle(h.life, r) // as Logger.Log does
	}
}

func (h *coreHost) StatusChanged()             { h.changed() }
func (h *coreHost) Fenced(e controller.Fenced) { h.saveEvidence(); h.alertFenced(e) }
func (h *coreHost) AttributeWritten(name, value string) {
	h.alertAttribute(name, value)
	h.onChange.attribute(name, value)
}

func (h *coreHost) Released(r lrmcore.Released) {
	if r.How == lrmcore.ReleasedByForce || r.How == lrmcore.NotReleased {
		h.cut([]guard.Cut{{Resource: r.Resource, At: time.Now(), How: r.How, Reason: r.Reason}})
	}
}
