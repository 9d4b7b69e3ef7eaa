package daemon

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/node/nodecore"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// onNodeStatus reports whether an edit is aimed at what the nodes report of themselves.
func onNodeStatus(op *cib.Op) bool { return op.Scope == "status" && !nodecore.OnTickets(op) }

// clientEdit serves VerbEdit.
func (d *Daemon) clientEdit(e admitted, req *client.Request, done func(*client.Response)) {
	reply := func(code int, text string) { done(&client.Response{Code: code, Error: text}) }
	if s := d.electorate.Disk().Sentence(); s != "" {
		reply(exitcode.IOErr, "the configuration cannot be changed through this node: "+s+", or run the command on another node; nothing was changed")
		return
	}
	op := e.op
	if d.v1 != nil && (op.Verb != cib.VerbDelete || op.Scope != "nodes" || op.XPath != "") { // the nodes do not come from haresources
		reply(exitcode.Unavailable, errV1Edit)
		return
	}
	if e.makesSingle {
		if node := unaccountedFor(d.document()); node != "" {
			reply(exitcode.Unavailable, fmt.Sprintf("this makes a clone a single service, and %[1]s may still run its instance; wait until %[1]s is back, "+
				"or power it off and run quorate fence confirm %[1]s; nothing was changed", node))
			return
		}
	}
	onTickets := nodecore.OnTickets(&op)
	if onNodeStatus(&op) && op.Verb == cib.VerbDelete && (op.XPath == "" || e.acl.Unlimited()) {
		// What is not there is deleted: crmsh ends the removal of a node with its status.
		doc := d.document()
		if after, err := cib.ApplyOp(doc, op); err == nil && cib.Equal(doc.First("status"), after.First("status")) {
			reply(0, "")
			return
		}
	}
	if onNodeStatus(&op) {
		reply(exitcode.Usage, "the section status is written by the cluster itself; to make it look again at a resource use quorate resource retry")
		return
	}
	if onTickets {
		if why := d.machine.TicketRefusal(); why != "" && !d.view.Quorum {
			reply(exitcode.Quorum, "tickets cannot be changed without quorum: "+d.view.Reason)
			return
		} else if why != "" {
			reply(exitcode.Unavailable, why)
			return
		}
	}
	if e.patch != nil { // never by force: the draft could later replace what others have changed
		d.node.Edit(req.RequestID, d.signed(*e.patch), reply)
		return
	}
	if req.Force && !d.view.Quorum && !onTickets { // which nobody may be granted here alone
		d.force(op, done)
		return
	}
	d.node.Edit(req.RequestID, d.signed(op), reply)
}

// notified is what the log has said of changes of the configuration.
type notified struct {
	version string
	calls   int
}

// diffNotify logs that the configuration is another one. In a stream of changes a
// line stands for several.
func (d *Daemon) diffNotify(root *cib.Element) {
	v := cib.VersionOf(root)
	now, old := fmt.Sprintf("%d.%d.%d", v.AdminEpoch, v.Epoch, v.NumUpdates), d.notified.version
	if now == old {
		return
	}
	d.notified.version = now
	if old == "" {
		return // what this node starts with
	}
	d.notified.calls++
	who := root.Get("update-client")
	if from := root.Get("update-origin"); from != "" {
		who += "/" + from
	}
	tellNews(d.log, "cib", fmt.Sprintf("cib_diff_notify: Update (client: %s, call:%d): %s -> %s (ok)", who, d.notified.calls, old, now))
}

// signed encodes a change with the time and this node as its origin.
func (d *Daemon) signed(op cib.Op) []byte { return nodecore.Sign(op, time.Now(), d.opts.Self) }
