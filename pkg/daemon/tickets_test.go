package daemon

import (
	"io"
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/node/controller"
	"github.com/quorate/quorate/pkg/node/nodecore"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// soundDisk is the membership layer of a node whose disk is well.
type soundDisk struct{ electorate }

func (soundDisk) Disk() ccm.DiskState { return ccm.DiskState{} }

// TestForcedTicket: what is written by force on a node without quorum is configuration; a
// ticket is refused there, for it would be acknowledged and granted nowhere.
func TestForcedTicket(t *testing.T) {
	d := &Daemon{log: NewLogger(io.Discard, slog.LevelInfo), news: make(chan struct{}), electorate: soundDisk{},
		replica: nodecore.NewReplica(func() {})}
	d.node = nodecore.New(nodecore.Config{Controller: controller.Config{Self: "n1", UUID: "u1"}}, nil, &coreHost{Daemon: d})
	d.machine, d.edits = d.node.Controller, d.node.Edits
	d.forced.path = filepath.Join(t.TempDir(), "forced.xml")
	now := time.Now()
	take := func(v ccm.View) {
		d.view = v
		d.machine.View(now, v)
		d.edits.View(now, v)
		for fx := d.machine.Effects(); len(fx) > 0; fx = d.machine.Effects() {
			for _, e := range fx {
				if s, ok := e.(controller.Send); ok {
					d.machine.Take(now, "n1", s)
				}
			}
		}
	}
	take(ccm.View{Quorum: true, DC: "n1", Instance: ccm.Instance{Number: 1, Proposer: "n1"}, Members: []ccm.Member{{Name: "n1", Incarnation: 1}}})
	if why := d.machine.TicketRefusal(); why != "" {
		t.Fatal(why)
	}
	take(ccm.View{Event: "OC_EV_MS_INVALID", Reason: "test", Members: []ccm.Member{{Name: "n1", Incarnation: 1}}})

	op := cib.Op{Verb: cib.VerbModify, Scope: "status", AllowCreate: true,
		XML: cib.New("status").WithChild(cib.New("tickets").WithChild(cib.New("ticket_state", "id", "T", "granted", "true")))}
	var got *client.Response
	d.clientEdit(admitted{op: op, acl: cib.ACLOf(nil, cib.Account{Name: "root"})}, &client.Request{Force: true}, func(r *client.Response) { got = r })
	if got == nil || got.Code != exitcode.Quorum || d.forced.draft != nil {
		t.Errorf("answer %+v, written %v", got, d.forced.draft)
	}
}
