package controller

import (
	"slices"
	"testing"
	"time"
)

// joinTexts installs a view and counts the resources that travel as text in its join.
func (w *world) joinTexts(members ...string) (texts int) {
	w.hold = func(_ string, e Send) bool {
		if e.msg.Kind == msgJoinRequest {
			texts += len(e.msg.Resources)
		}
		return false
	}
	w.view(members...)
	w.hold = nil
	return texts
}

func TestJoinSendsOnlyWhatTheDCLacks(t *testing.T) {
	w, _ := largeWorld(t, 20)
	starts := len(w.starts)
	for _, dc := range [][]string{{"n2", "n1", "n3"}, {"n3", "n1", "n2"}, {"n2", "n1", "n3"}} {
		if n := w.joinTexts(dc...); n != 0 {
			t.Errorf("%s as the DC got %d resources as text", dc[0], n)
		}
		w.pass(time.Second)
	}
	if w.wantSameStatus(); len(w.starts) != starts {
		t.Errorf("started again: %v", w.starts[starts:])
	}

	// The report of a failure is lost with the view.
	w.hold = func(_ string, e Send) bool { return e.msg.Kind == msgResult }
	delete(w.nodes["n1"].running, "ip")
	w.repeatMonitor("n1", "ip")
	w.pass(time.Second)
	if n := w.joinTexts("n2", "n1", "n3"); n != 1 {
		t.Errorf("%d resources as text, want the one that failed", n)
	}
	w.pass(2 * time.Second)
	w.want("ip", "n1")
}

func TestUnknownDigestRepeatsTheOffer(t *testing.T) {
	w, _ := largeWorld(t, 5)
	w.hold = func(from string, e Send) bool {
		if from == "n1" && e.msg.Kind == msgJoinRequest && len(e.msg.Digests) > 0 {
			e.msg.Digests[0]++
		}
		return false
	}
	w.view("n2", "n1", "n3")
	dc := w.nodes["n2"].m
	if !dc.dc.waiting["n1"] {
		t.Fatal("a history with a gap was accepted")
	}
	if w.wantSameStatus(); dc.State() != Idle {
		t.Errorf("the DC is in %s", dc.State())
	}
}

func TestFailoverComesBeforeABulkyStatus(t *testing.T) {
	w, _ := largeWorld(t, bulkyStatus/2)
	var order []string
	w.hold = func(_ string, e Send) bool {
		if c := e.msg.Command; c != nil && c.Operation == "start" {
			order = append(order, c.Resource)
		} else if e.msg.Kind == msgStatus {
			order = append(order, "status")
		}
		return false
	}
	w.expired["n1"] = true
	clear(w.nodes["n1"].running)
	w.view("n2", "n3")
	w.pass(2 * bulkyDelay)
	if len(order) == 0 || order[0] != "ip" || !slices.Contains(order, "status") {
		t.Errorf("the DC sent %q", order[:min(len(order), 5)])
	}
}

func TestEachJoinIsNewsOnTheDC(t *testing.T) {
	w, _ := largeWorld(t, 1)
	var request Send
	w.hold = func(from string, e Send) bool {
		if e.msg.Kind == msgJoinRequest && from == "n2" {
			request = e
		}
		return e.msg.Kind == msgJoinRequest && from != "n1"
	}
	w.view("n1", "n2", "n3")
	// n3 has yet to answer, so the end of the round cannot be what tells of n2.
	dc := w.nodes["n1"]
	if err := dc.m.Message(w.clock(dc), "n2", request.Payload()); err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(dc.m.Effects(), func(e Effect) bool { _, is := e.(StatusChanged); return is }) {
		t.Error("the DC's subscribers do not learn that n2 has joined")
	}
}

// After a change of voters a member may see the view again only when the DC has asked it anew.
func TestMemberStaysAdmittedWhenItsViewIsRepeated(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.view("n1", "n2", "n3")
	m := w.nodes["n2"].m
	m.View(w.now, m.view)
	if w.settle(); m.State() != NotDC {
		t.Errorf("n2 is in %v", m.State())
	}
}
