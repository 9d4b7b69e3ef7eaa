package agents

import (
	"context"
	"net/netip"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
)

func TestStalledInterfaceDoesNotDelayTheEndOfAnnouncements(t *testing.T) {
	routedPair(t)
	if out, err := exec.Command("tc", strings.Fields("qdisc add dev qagent-a root tbf rate 8bit burst 100 limit 90000000")...).CombinedOutput(); err != nil {
		t.Skipf("SKIPPED: the interface cannot be stalled: %v: %s", err, out)
	}
	link, err := netlink.LinkByName("qagent-a")
	if err != nil {
		t.Fatal(err)
	}
	ip := netip.MustParseAddr("192.168.10.77")
	a, err := newAnnouncer(link, ip)
	if err != nil {
		t.Fatal(err)
	}
	for a.setDeadline(time.Now().Add(100*time.Millisecond)) == nil && a.send() == nil { // until the socket's buffer is full
	}
	_ = a.setDeadline(time.Time{})
	writing, begin := context.WithCancel(t.Context())
	defer begin()
	ended := make(chan struct{})
	keepAnnouncing(ip, a, 0, 1000, time.Millisecond, func() bool { begin(); return true }, func() { close(ended) })
	<-writing.Done()
	go stopAnnouncing(ip)
	select {
	case <-ended:
	case <-time.After(30 * time.Second):
		t.Error("the announcements do not end")
	}
}
