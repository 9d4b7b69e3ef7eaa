package nodecore

import (
	"testing"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
)

func TestGuestIsAwaitedUntilItArrivesOrTimesOut(t *testing.T) {
	for name, end := range map[string]func(*Node, *scriptedDC){
		"arrival": func(n *Node, h *scriptedDC) { n.Controller.Expects(h.now, nil) },
		"timeout": func(_ *Node, h *scriptedDC) { h.now = h.now.Add(2 * time.Minute) },
	} {
		n, h := newAsker()
		n.arrivals = map[string]time.Time{"vm": h.now.Add(time.Minute)}
		n.Controller.Expects(h.now, []lrmcore.Op{{Resource: "vm", Class: "ocf"}})
		before := n.AwaitsGuest()
		if end(n, h); !before || n.AwaitsGuest() {
			t.Errorf("awaited before the %s: %t; after it: %t", name, before, n.AwaitsGuest())
		}
	}
}

func TestHurryWaitsForAnArrivingGuest(t *testing.T) {
	n, h := newAsker()
	n.arrivals = map[string]time.Time{"vm": h.now.Add(time.Minute)}
	n.Controller.Expects(h.now, []lrmcore.Op{{Resource: "vm", Class: "ocf"}})
	if n.Hurry(); n.Leaving() {
		t.Error("the last stops have begun while the guest may arrive")
	}
}
