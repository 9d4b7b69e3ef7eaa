package controller

import (
	"testing"
	"time"
)

// The voters change: the view is the same, and the DC gathers its members anew. What was
// said before counts no more, neither an answer of a member, which knows nothing of the
// command that came after it, nor that command.
func TestVotersChangeWhileACommandIsOnItsWay(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	var answer, command []byte
	w.hold = func(from string, e Send) bool {
		switch {
		case from == "n2" && e.msg.Kind == msgJoinRequest:
			answer = e.Payload()
		case e.To == "n2" && e.msg.Kind == msgCommand && e.msg.Command.Operation == "start":
			command = e.Payload()
			return true
		}
		return false
	}
	w.view("n1", "n2", "n3")
	w.pass(time.Second)
	w.configure("</resources>", `<primitive id="db" class="ocf" provider="heartbeat" type="Dummy"/></resources>`,
		"</constraints>", `<rsc_location id="l2" rsc="db" node="n2" score="200"/></constraints>`)
	w.pass(time.Second)
	if answer == nil || command == nil {
		t.Fatal("no start was sent to n2")
	}

	n1, n2 := w.nodes["n1"].m, w.nodes["n2"].m
	w.hold = func(from string, e Send) bool { return from == "n2" && e.msg.Kind == msgJoinRequest }
	for _, n := range w.names() {
		w.nodes[n].m.View(w.now, w.nodes[n].m.view)
	}
	w.settle()
	if err := n1.Message(w.now, "n2", answer); err != nil {
		t.Fatal(err)
	}
	if !n1.dc.waiting["n2"] {
		t.Error("the DC takes an answer to its earlier offer for one to the new")
	}
	if err := n2.Message(w.now, "n1", command); err != nil {
		t.Fatal(err)
	}
	for _, e := range n2.Effects() {
		if x, ok := e.(Execute); ok {
			t.Errorf("n2 has answered the new offer, and then carries out %s, which it did not speak of", x.Op.Key())
		}
	}
	w.hold = nil
	w.pass(5 * time.Second)
	w.want("db", "n2")
}
