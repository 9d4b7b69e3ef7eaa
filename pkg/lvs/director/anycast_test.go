package director

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/lvs/lvshealth"
)

func TestOnlyAFitDirectorAnnounces(t *testing.T) {
	up := []lvshealth.Server{{State: lvshealth.Up, Weight: 1}}
	for name, c := range map[string]struct {
		service  lvshealth.Service
		notReady string
		want     int
	}{
		"serves":           {lvshealth.Service{Servers: up}, "", 1},
		"not checked yet":  {lvshealth.Service{Servers: []lvshealth.Server{{State: lvshealth.Unknown}}}, "", 0},
		"fallback":         {lvshealth.Service{Fallback: "10.0.0.9:80"}, "", 1},
		"others do better": {lvshealth.Service{Fallback: "10.0.0.9:80", Yields: "x"}, "", 0},
		"cannot forward":   {lvshealth.Service{Servers: up, Fault: "x"}, "", 0},
		"starts":           {lvshealth.Service{Servers: up}, "x", 0},
		"restarts":         {lvshealth.Service{Servers: up, Holder: true}, "x", 1},
	} {
		c.service.Address = "192.0.2.10:80"
		if got := announceable(lvshealth.Report{NotReady: c.notReady, Services: []lvshealth.Service{c.service}}, peerWith(lvshealth.Service{Holder: true}), []netip.Addr{hostAt(10)}, true); len(got) != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func peerWith(s lvshealth.Service) []lvshealth.Report {
	s.Address, s.Fallback = "192.0.2.10:80", "10.0.0.9:80"
	return []lvshealth.Report{{Services: []lvshealth.Service{s}}}
}

func TestSomebodyAlwaysAnnounces(t *testing.T) {
	yielding := peerWith(lvshealth.Service{Yields: "x"})[0]
	for name, c := range map[string]struct {
		peers   []lvshealth.Report
		awaited bool
	}{
		"the better one is gone":    {nil, false},
		"it does not announce":      {peerWith(lvshealth.Service{}), true},
		"only one that yields does": {peerWith(lvshealth.Service{Holder: true, Yields: "x"}), false},
		"the other cannot forward":  {peerWith(lvshealth.Service{Fault: "x"}), false},
	} {
		if got := announceable(yielding, c.peers, []netip.Addr{hostAt(10)}, true); len(got) != 1 {
			t.Errorf("%s: a director that yields announces %v", name, got)
		}
		if got := awaitsSuccessor(hostAt(10), c.peers); got != c.awaited {
			t.Errorf("%s: a director that ends waits: %v", name, got)
		}
	}
}

func TestAnycastAddressesHaveALifetime(t *testing.T) {
	h := &host{}
	sh, _ := isolatedHost(t, h)
	cfg, _ := compileSetup(definitions("10.0.0.11"), nil)
	own, foreign := []netip.Addr{netip.MustParseAddr("198.51.100.10"), netip.MustParseAddr("2001:db8::10")}, netip.MustParseAddr("198.51.100.11")
	sh("ip address add 198.51.100.11/32 dev lo")
	var first, second announcer
	first.inherit(own, h.inspect(cfg))
	first.hold(own, time.Now(), h.log)
	if out := sh("ip -o address show dev lo dynamic"); strings.Count(out, "\n") != 2 || first.failed != "" {
		t.Fatalf("%s\n%s", first.failed, out)
	}
	second.inherit(append(own, foreign), h.inspect(cfg))
	second.hold(nil, time.Now(), h.log)
	if out := sh("ip -o address show dev lo scope global"); strings.Count(out, "\n") != 1 || !strings.Contains(out, foreign.String()) {
		t.Errorf("after a successor has withdrawn them:\n%s", out)
	}
}
