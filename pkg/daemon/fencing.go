package daemon

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/daemon/apiserver"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/fencing/devices"
	"github.com/quorate/quorate/pkg/node/controller"
	"github.com/quorate/quorate/pkg/node/nodecore"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// errReturned is why a fence agent is killed that has not done its work yet.
var errReturned = errors.New("given up, for the node is a member again")

// strike has a fence device do something; the answer comes back as a call.
func (d *Daemon) strike(ctx context.Context, o fencing.Order) {
	began := time.Now()
	// Once the lease has ended, the target may be a healthy member of the others' view. A try
	// under way is not killed, because that could leave the target between off and on.
	err := fencing.PerformWhile(ctx, d.here(o), func() bool {
		lease, _ := d.cluster.Lease()
		return o.Action == "on" || lease.Valid || !lease.Stop.After(began)
	})
	superseded := make(chan bool, 1)
	d.call(func() {
		superseded <- d.machine.Superseded(controller.Strike{Order: o})
		d.machine.Struck(time.Now(), &o, err)
	})
	select {
	case stayOff := <-superseded:
		if stayOff {
			return
		}
	case <-ctx.Done():
	}
	for _, on := range o.Then {
		if err != nil {
			return
		}
		if failed := fencing.Perform(ctx, d.here(on)); failed != nil {
			d.log.Warn(fmt.Sprintf("%s is off, but may not come back by itself: %v", o.Target, failed), "component", "stonith-ng")
		}
	}
}

// here returns an order as this node carries it out.
func (d *Daemon) here(o fencing.Order) *fencing.Order {
	o.Self, o.RunDir = d.opts.Self, d.opts.RunDir
	return &o
}

// confirmDown serves VerbConfirm: the DC takes the word.
func (d *Daemon) confirmDown(who apiserver.Caller, req *client.Request, done func(*client.Response)) {
	node := strings.ToLower(req.Node)
	switch {
	case node == "":
		done(&client.Response{Code: exitcode.Usage, Error: "the request names no node"})
	case node == d.opts.Self:
		done(&client.Response{Code: exitcode.Unsafe, Error: fmt.Sprintf("%s is this node, and it is alive: nothing was changed", node)})
	case !d.view.Quorum:
		done(&client.Response{Code: exitcode.Quorum, Error: "nothing was changed: " + d.view.Reason})
	default:
		tellNews(d.log, "crmd", fmt.Sprintf("%s (pid %d) of %s confirms that %s is down", who.Program, who.PID, who.User, node))
		keepDown := d.keepDown(node)
		d.ask(&client.Request{Node: d.view.DC}, askConfirm, fmt.Sprintf("%s %s.%d %s", node, cmp.Or(who.Program, "client"), who.PID, d.opts.Self), func(r *client.Response) {
			r.KeepDown = keepDown
			done(r)
		})
	}
}

// fence serves VerbFence: the devices are looked up here, and the DC has them do it.
func (d *Daemon) fence(who apiserver.Caller, req *client.Request, done func(*client.Response)) {
	r := nodecore.FenceRequest{Node: strings.ToLower(req.Node), Action: req.Action, Client: fmt.Sprintf("%s.%d", cmp.Or(who.Program, "client"), who.PID), Origin: d.opts.Self}
	switch {
	case r.Node == "" || !slices.Contains([]string{"reboot", "off", "on"}, r.Action):
		done(&client.Response{Code: exitcode.Usage, Error: "the request names no node, or no action (reboot, off, on)"})
		return
	case !d.view.Quorum:
		done(&client.Response{Code: exitcode.Quorum, Error: "nothing was done: " + d.view.Reason})
		return
	}
	root := d.document()
	go func() {
		res, err := runEngine(root, time.Now(), 0)
		if err != nil {
			done(&client.Response{Code: exitcode.Config, Error: err.Error()})
			return
		}
		r.Steps = devices.Read(root, res).Orders(r.Node, r.Action)
		d.call(func() { d.node.RequestFence(r, func(code int, text string) { done(outcome(code, text)) }) })
	}()
}

// AskFence implements [nodecore.Membership].
func (h *coreHost) AskFence(dc string, r nodecore.FenceRequest, reply nodecore.Reply) {
	b, err := json.Marshal(&r)
	if err != nil { // strings and numbers always can be
		panic(err)
	}
	h.ask(&client.Request{Node: dc}, askFence, string(b), func(a *client.Response) { reply(a.Code, a.Error) })
}

// fenceAsked is what the DC answers to AskFence.
func (d *Daemon) fenceAsked(text string) *client.Response {
	var r nodecore.FenceRequest
	if err := json.Unmarshal([]byte(text), &r); err != nil {
		return &client.Response{Code: exitcode.Usage, Error: "the request cannot be read: its node has another version"}
	}
	return outcome(d.node.AcceptFence(r))
}

// confirmed is what the DC answers to a word that came from origin.
func (d *Daemon) confirmed(word string) *client.Response {
	f := strings.Fields(word)
	if len(f) != 3 {
		return &client.Response{Code: exitcode.Usage, Error: "the confirmation cannot be read: its node has another version"}
	}
	node, client, origin := f[0], f[1], f[2]
	return outcome(nodecore.Confirm(d.machine, time.Now(), nodecore.Confirmation{Node: node, Client: client, Origin: origin, Hearers: d.hearers(node)}))
}

// hearers are the nodes that hear the beats of another, as far as this one knows.
func (d *Daemon) hearers(node string) (by []string) {
	for _, p := range d.cluster.Peers() {
		if p.Name != node {
			continue
		}
		if by = slices.Clone(p.HeardBy); p.Status == "active" {
			by = append([]string{d.opts.Self}, by...)
		}
	}
	return by
}

func outcome(code int, text string) *client.Response {
	return &client.Response{Code: code, Error: text}
}
