package nodecore

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/node/controller"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

const (
	// fenceAcceptance is how long a client waits for a DC to accept its request.
	fenceAcceptance = 45 * time.Second
	// fenceLife is how long an accepted request is repeated to each new DC.
	fenceLife  = time.Hour
	fencePause = 500 * time.Millisecond
)

var errOutdatedOrder = errors.New("the node that was asked has lost its lease, so the order may be outdated")

// fence carries out an order of the DC. If the lease has ended in this view, as after a pause, the others
// may have formed a new one, and the target may be a healthy member of that.
func (n *Node) fence(e controller.Strike) {
	if lease := n.leaseNow(); e.Automatic() && !lease.Valid && lease.Stop.After(n.viewSince) {
		n.Controller.Struck(n.host.Now(), &e.Order, errOutdatedOrder)
		return
	}
	n.host.Fence(e.Order)
}

// FenceRequest is how the DC is asked to fence a node. It travels as JSON.
type FenceRequest struct {
	Node, Action, Client, Origin string
	Steps                        [][]fencing.Order
	// Again tells that it is not made for the first time, and Mark when that was.
	Again bool
	Mark  controller.Mark
}

// pendingFence is a request as the node of its client remembers it, because a new DC
// knows nothing of what its predecessor has accepted.
type pendingFence struct {
	FenceRequest
	since, asked time.Time
	// accepted is the view in which a DC has accepted it.
	accepted ccm.Instance
	asking   bool
	reply    Reply // nil once it was called
}

// RequestFence has the DC fence a node, or the next DC if this one is gone first. reply is
// called once, when a DC has accepted or refused.
func (n *Node) RequestFence(r FenceRequest, reply Reply) {
	r.Mark = n.Controller.Mark(r.Node)
	q := &pendingFence{FenceRequest: r, since: n.host.Now(), reply: reply}
	n.fences = append(n.fences, q)
	n.askFence(q)
}

func (n *Node) askFence(q *pendingFence) {
	request, view := q.FenceRequest, n.view.Instance
	q.asking, q.asked, q.Again = true, n.host.Now(), true
	n.host.AskFence(n.view.DC, request, func(code int, text string) {
		q.asking = false
		switch age := n.host.Now().Sub(q.since); code {
		case 0:
			q.accepted = view
		case exitcode.Unavailable, exitcode.NoHost, exitcode.Timeout: // no DC, or not any more
			if q.reply == nil && age < fenceLife || age < fenceAcceptance {
				return
			}
			fallthrough
		default:
			if q.reply == nil {
				n.logf(slog.LevelWarn, "stonith-ng", "%s of %s, which %s wants, is given up: %s", q.Action, q.Node, q.Client, text)
			}
			n.fences = slices.DeleteFunc(n.fences, func(x *pendingFence) bool { return x == q })
		}
		if q.reply != nil {
			q.reply(code, text)
			q.reply = nil
		}
	})
}

// repeatFences makes requests outlive the DC, and the view, that accepted them.
func (n *Node) repeatFences(now time.Time) {
	n.fences = slices.DeleteFunc(n.fences, func(q *pendingFence) bool {
		if n.cutOffSince(q.since) {
			text := fmt.Sprintf("%s of %s is not requested again, because this node has lost its quorum; the history on another node tells whether it was done", q.Action, q.Node)
			n.logf(slog.LevelWarn, "stonith-ng", "%s", text)
			if q.reply != nil {
				q.reply(exitcode.Unavailable, text)
				q.reply = nil
			}
			return true
		}
		if q.reply != nil && !q.asking && now.Sub(q.since) > fenceAcceptance {
			q.reply(exitcode.Unavailable, "nothing was done, for there is no DC that could take the request: "+n.view.Reason)
			return true
		}
		return q.reply == nil && (now.Sub(q.since) > fenceLife || n.Controller.Answered(q.Mark, q.Node, q.Action))
	})
	for _, q := range slices.Clone(n.fences) {
		if !q.asking && q.accepted != n.view.Instance && n.view.Quorum && now.Sub(q.asked) >= fencePause {
			n.askFence(q)
		}
	}
}

// cutOffSince reports whether the others may have gone on without this node since it took a request.
// When it returns, the request would power off a node that nobody expects to lose any more.
func (n *Node) cutOffSince(since time.Time) bool {
	lease := n.leaseNow()
	return !lease.Valid && (lease.Stop.After(since) || !n.view.Quorum)
}

// FencingUnsettled reports whether a new daemon would forget a request to fence, the call of a device, or that a member was fenced.
func (n *Node) FencingUnsettled() bool {
	return len(n.fences) > 0 || n.Controller.CallsDevice() || n.Controller.AwaitsSilence(n.host.Now())
}

// AcceptFence is the DC's answer to [Membership.AskFence].
func (n *Node) AcceptFence(r FenceRequest) (code int, text string) {
	now := n.host.Now()
	if r.Again {
		if n.Controller.Met(now, r.Mark, r.Node, r.Action, r.Client, r.Origin) {
			return 0, ""
		}
		for _, step := range r.Steps {
			for i := range step {
				step[i].Again = true
			}
		}
	}
	return FenceOutcome(r.Node, n.Controller.Fence(now, r.Node, r.Action, r.Client, r.Origin, r.Steps))
}

// FenceOutcome maps the controller's answer about the fencing of a node to an exit code and a sentence.
func FenceOutcome(node string, err error) (code int, text string) {
	switch {
	case err == nil:
		return 0, ""
	case errors.Is(err, controller.ErrMember):
		return stillAlive(node, "the cluster")
	case errors.Is(err, controller.ErrNoNode), errors.Is(err, controller.ErrNoDevice):
		return exitcode.NoSuchObject, err.Error()
	case errors.Is(err, controller.ErrBusy): // unlike a DC that is not ready, nothing to wait for
		return exitcode.TempFail, err.Error()
	}
	return exitcode.Unavailable, err.Error()
}

// Confirmation is an administrator's word that a node is down.
type Confirmation struct {
	Node, Client, Origin string
	// Hearers are the nodes that still hear it.
	Hearers []string
}

// Confirm gives a confirmation to the DC, unless the node is heard.
func Confirm(dc *controller.Machine, now time.Time, c Confirmation) (code int, text string) {
	if len(c.Hearers) > 0 {
		return stillAlive(c.Node, strings.Join(c.Hearers, ", "))
	}
	return FenceOutcome(c.Node, dc.ConfirmDown(now, c.Node, c.Client, c.Origin))
}

// stillAlive refuses the confirmation that a node is down.
func stillAlive(node, heardBy string) (code int, text string) {
	return exitcode.Unsafe, fmt.Sprintf("%s is alive: %s hears it. Power it off first, or stop its daemon, and confirm then; nothing was changed", node, heardBy)
}
