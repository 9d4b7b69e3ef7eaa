package director

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/lvs"
)

func TestOnlyAFitDirectorAnnounces(t *testing.T) {
	up := []lvs.ServerReport{{State: lvs.Up, Weight: 1}}
	for name, c := range map[string]struct {
		service  lvs.ServiceReport
		notReady string
		want     int
	}{
		"serves":           {lvs.ServiceReport{Servers: up}, "", 1},
		"not checked yet":  {lvs.ServiceReport{Servers: []lvs.ServerReport{{State: lvs.Unknown}}}, "", 0},
		"fallback":         {lvs.ServiceReport{Fallback: "10.0.0.9:80"}, "", 1},
		"others do better": {lvs.ServiceReport{Fallback: "10.0.0.9:80", Yields: "x"}, "", 0},
		"cannot forward":   {lvs.ServiceReport{Servers: up, Fault: "x"}, "", 0},
		"starts":           {lvs.ServiceReport{Servers: up}, "x", 0},
		"restarts":         {lvs.ServiceReport{Servers: up, Holder: true}, "x", 1},
	} {
		c.service.Address = "192.0.2.10:80"
		if got := announceable(lvs.Report{NotReady: c.notReady, Services: []lvs.ServiceReport{c.service}}, peerWith(lvs.ServiceReport{Holder: true}), []netip.Addr{hostAt(10)}, true); len(got) != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func peerWith(s lvs.ServiceReport) []lvs.Report {
	s.Address, s.Fallback = "192.0.2.10:80", "10.0.0.9:80"
	return []lvs.Report{{Services: []lvs.ServiceReport{s}}}
}

func TestSomebodyAlwaysAnnounces(t *testing.T) {
	yielding := peerWith(lvs.ServiceReport{Yields: "x"})[0]
	for name, c := range map[string]struct {
		peers   []lvs.Report
		awaited bool
	}{
		"the better one is gone":    {nil, false},
		"it does not announce":      {peerWith(lvs.ServiceReport{}), true},
		"only one that yields does": {peerWith(lvs.ServiceReport{Holder: true, Yields: "x"}), false},
		"the other cannot forward":  {peerWith(lvs.ServiceReport{Fault: "x"}), false},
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
