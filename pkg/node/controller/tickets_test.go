package controller

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// TestTicketsOfBefore: a ticket outlives the DC and any node, and is forgotten when the
// whole cluster was down, for another cluster may hold it then.
func TestTicketsOfBefore(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	shown := func(n string) bool {
		return strings.Contains(string(cib.Print(w.nodes[n].m.Document())), "ticket_state")
	}
	tell := func(root *cib.Element) {
		w.config = root
		for _, n := range w.names() {
			if w.nodes[n].up {
				w.nodes[n].m.Configuration(w.now, root)
			}
		}
	}
	w.onForget = func(e ForgetTicket) {
		root, err := cib.ApplyOp(w.config, cib.Op{Verb: cib.VerbDelete, Scope: "status", XML: e.State})
		if err != nil {
			t.Fatal(err)
		}
		tell(root)
	}
	w.view("n1", "n2", "n3")
	w.pass(time.Second)
	if w.nodes["n2"].m.TicketRefusal() != "" {
		t.Fatal("a new cluster takes no tickets")
	}
	tickets := cib.New("status").WithChild(cib.New("tickets").WithChild(cib.New("ticket_state", "id", "T", "granted", "true", "last-granted", "7")))
	tell(w.config.WithChild(tickets))
	w.settle()
	if !shown("n1") || !shown("n3") {
		t.Fatal("the ticket is not shown")
	}

	w.boot("n1") // the DC dies and comes back
	if shown("n1") {
		t.Error("a node that has just started believes in the ticket that it finds")
	}
	w.view("n2", "n3")
	w.view("n1", "n2", "n3") // and is the DC at once
	w.pass(time.Second)
	if !shown("n1") || !shown("n2") {
		t.Error("the ticket is lost with the DC")
	}

	for _, n := range w.names() {
		w.boot(n)
	}
	w.view("n3", "n1", "n2")
	if w.nodes["n1"].m.TicketRefusal() != "" || shown("n1") || shown("n3") {
		t.Error("after all nodes were down the ticket still counts")
	}
}
