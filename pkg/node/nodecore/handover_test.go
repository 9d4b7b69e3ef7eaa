package nodecore

import (
	"testing"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
)

func TestHastyHalfOfAPairWaitsADeadtimeForItsPeer(t *testing.T) {
	for pair, want := range map[bool]time.Duration{true: 10 * time.Second, false: handOverBound} {
		n, h := newAsker()
		n.Controller.View(h.now, ccm.View{Event: agree.EventNotPrimary})
		n.cfg.Means.Timing.Deadtime, n.selfSufficient, n.departure.hasty = 10*time.Second, pair, true
		begun := h.now
		for n.handsOver() {
			h.now = h.now.Add(time.Second)
		}
		if got := h.now.Sub(begun); got != want {
			t.Errorf("in a pair: %t; it waits %v, not %v", pair, got, want)
		}
	}
}

func TestHalfThatLosesItsPeerDuringTheHandOverWaitsForIt(t *testing.T) {
	for _, peerLeft := range []bool{false, true} {
		n, h := newAsker()
		n.Controller.View(h.now, ccm.View{Event: agree.EventNotPrimary})
		n.cfg.Means.Timing.Deadtime, n.selfSufficient = 10*time.Second, true
		n.handsOver()
		h.now = h.now.Add(3 * time.Second)
		n.Controller.View(h.now, ccm.View{}) // nobody is left to confirm
		n.view.Apart, n.selfSufficient, n.leftTogether = true, false, peerLeft
		if got := n.handsOver(); got == peerLeft {
			t.Errorf("the peer has left: %t; it waits: %t", peerLeft, got)
		}
	}
}
