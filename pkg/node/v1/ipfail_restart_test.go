package v1

import (
	"testing"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/config/hacf"
)

func TestNewDaemonWaitsUntilItsPeerHasJudgedAPingNode(t *testing.T) {
	n := newNode(t, plan(t, lines, hacf.FailbackOff, false), true)
	n.cfg.Deadping = 10 * time.Second
	n.view("a", "b")
	n.Peers(n.now, []ccm.PeerStatus{{Name: "router", Type: "ping", Status: "dead"}})
	n.hears(t, message{Kind: msgResource, Stable: true, Digest: n.cfg.Plan.Digest, Pings: 1})
	if n.Tick(n.now.Add(11 * time.Second)); n.standby != nil {
		t.Error("it gives up before the peer could notice the failure")
	}
	if n.Tick(n.now.Add(12 * time.Second)); n.standby == nil {
		t.Error("it does not give up")
	}
}
