package director

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/lvs"
)

// segment is a client network with the directors 1 to 3. Host 9 is the router.
type segment struct {
	ports   [4]*port
	reports [4]lvs.Report
	now     time.Time
	// budget is how many more questions the router answers, and refill how many a round adds, up to three.
	budget, refill float64
	// asked counts the questions to the router.
	asked int
}

func hostAt(n int) netip.Addr { return netip.AddrFrom4([4]byte{192, 0, 2, byte(n)}) }

func newSegment(router netip.Addr) *segment {
	s := &segment{now: time.Now(), refill: 3}
	for n := 1; n <= 3; n++ {
		s.ports[n] = &port{front: front{name: "eth0", own: netip.PrefixFrom(hostAt(n), 24)}, frontage: frontage{[]netip.Addr{hostAt(10)}, router}, best: allSilent}
	}
	s.run(soundRounds*routerRounds, "1239", "")
	return s
}

// run makes rounds in which the hosts within each word reach each other. Hung directors
// leave their reports as they are. It returns the directors that are cut off; 1 is the holder.
func (s *segment) run(rounds int, islands, hung string) (cut string) {
	for range rounds {
		s.budget = min(3, s.budget+s.refill)
		for n := 1; n <= 3; n++ {
			if strings.Contains(hung, fmt.Sprint(n)) {
				continue
			}
			p := s.ports[n]
			p.meet(slices.Delete(slices.Clone(s.reports[:]), n, n+1), s.now)
			s.now = s.now.Add(time.Millisecond)
			r := round{begun: s.now, asked: p.next()}
			for island := range strings.FieldsSeq(islands) {
				for _, a := range r.asked {
					if strings.Contains(island, fmt.Sprint(n)) && strings.Contains(island, fmt.Sprint(a.As4()[3])) {
						r.heard = append(r.heard, a)
					}
				}
			}
			if i := slices.Index(r.heard, hostAt(9)); i >= 0 {
				if s.asked++; s.budget < 1 {
					r.heard = slices.Delete(r.heard, i, i+1)
				} else {
					s.budget--
				}
			}
			p.take(r, n == 1)
			s.reports[n] = lvs.Report{Node: fmt.Sprint("n", n), Ports: []lvs.PeerPort{p.report()}}
		}
	}
	for n := 1; n <= 3; n++ {
		if s.ports[n].fault(true) != "" {
			cut += fmt.Sprint(n)
		}
	}
	return cut
}

func TestOnlyAPortThatDoesWorseIsCutOff(t *testing.T) {
	type step struct {
		rounds             int
		islands, hung, cut string
	}
	for name, steps := range map[string][]step{
		"a dead port, and its repair":       {{8, "239", "", "1"}, {soundRounds - 1, "1239", "", "1"}, {1, "1239", "", ""}},
		"the holder is the last to say so":  {{6, "39", "", "2"}, {2, "39", "", "12"}},
		"a switch without uplink":           {{8, "12 39", "", "12"}},
		"a dead switch":                     {{50, "", "", ""}},
		"a dead router, and then a port":    {{50, "123", "", ""}, {8, "23", "", "1"}},
		"the router returns for one first":  {{50, "123", "", ""}, {1, "1 239", "", ""}, {50, "1239", "", ""}},
		"short losses":                      {{3, "239", "", ""}, {1, "1239", "", ""}, {3, "239", "", ""}},
		"stale reports prove nothing":       {{50, "", "23", ""}},
		"a hung director answers by kernel": {{50, "1239", "23", ""}},
	} {
		s := newSegment(hostAt(9))
		for i, x := range steps {
			if got := s.run(x.rounds, x.islands, x.hung); got != x.cut {
				t.Errorf("%s, step %d: cut off are %q, want %q", name, i, got, x.cut)
			}
		}
	}
	if got := newSegment(netip.Addr{}).run(8, "23", ""); got != "1" {
		t.Errorf("without a router, cut off are %q", got)
	}
}

func TestARouterThatLimitsARPCutsNobodyOff(t *testing.T) {
	for perSecond := 1.0; perSecond <= 12; perSecond++ {
		s := newSegment(hostAt(9))
		s.refill, s.asked = perSecond/4, 0
		for i := range 400 {
			if cut := s.run(1, "1239", ""); cut != "" {
				t.Fatalf("at %v answers a second, round %d cuts off %q", perSecond, i, cut)
			}
		}
		if perSecond >= 3 && s.asked != 300 {
			t.Errorf("at %v answers a second, the router was asked %d times in 100 s", perSecond, s.asked)
		}
	}
}

func TestSilentPortWithoutQuorum(t *testing.T) {
	routed, plain := newSegment(hostAt(9)), newSegment(netip.Addr{})
	routed.run(8, "", "")
	plain.run(8, "", "")
	if routed.ports[1].fault(false) == "" {
		t.Error("a port that has lost its router is fit")
	}
	if why := plain.ports[1].fault(false); why != "" {
		t.Errorf("the last director is unfit because the others are gone: %s", why)
	}
	var r lvs.Report
	if (ports{front{}: routed.ports[1]}).describe(&r, true); len(r.Problems) != 1 {
		t.Errorf("a dead switch gives the problems %q", r.Problems)
	}
}

func TestNeighboursAreAskedOnARealLink(t *testing.T) {
	sh, _ := isolatedHost(t, &host{})
	// The other end of the cable stands for the router.
	sh(`ip address add 192.0.2.9/32 dev back.7; ip address add fe80::9/64 dev back.7 nodad; ip address add fe80::1/64 dev front nodad
		ip address add 192.0.2.10/24 dev front; sysctl -qw net.ipv4.conf.all.accept_local=1 net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.back/7.rp_filter=0
		ip -6 route add default via fe80::9 dev front`)
	floating := map[netip.Addr]string{hostAt(10): "", netip.MustParseAddr("2001:db8:1::10"): "front"}
	cfg, _ := compileSetup(lvs.Setup{Services: []lvs.Service{
		{Name: "four", Reals: []string{"10.0.0.11"}, Settings: map[string]string{"address": "192.0.2.10:80"}},
		{Name: "six", Reals: []string{"2001:db8:2::11"}, Settings: map[string]string{"address": "[2001:db8:1::10]:80"}}}}, nil)
	fronts := surveyFronts(cfg, floating, routeCache{})
	if len(fronts) != 2 {
		t.Fatalf("fronts: %+v", fronts)
	}
	for f, found := range fronts {
		there, absent := hostAt(9), hostAt(8)
		if f.own.Addr().Is6() {
			there, absent = found.router, netip.MustParseAddr("fe80::8")
		} else if f.own.Addr() != hostAt(1) || found.router.IsValid() {
			t.Errorf("%+v: %+v", f, found)
		}
		a, err := newAsker(f)
		if err != nil {
			t.Fatal(err)
		}
		defer a.close()
		var heard []netip.Addr
		for end := time.Now().Add(time.Minute); heard == nil && time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
			a.ask(absent)
			a.ask(there)
			heard = a.answers([]netip.Addr{absent, there})
		}
		if !slices.Equal(heard, []netip.Addr{there}) || !a.hasCarrier() {
			t.Errorf("from %s answered %v, want %s", f.own, heard, there)
		}
	}
}

func FuzzAnswerer(f *testing.F) {
	f.Add([]byte("\x00\x01\x08\x00\x06\x04\x00\x02abcdef\xc0\x00\x02\x09ghijkl\xc0\x00\x02\x01"))
	f.Add([]byte("\x88\x00\x00\x00\x40\x00\x00\x00\xfe\x80abcdefghijklmn"))
	f.Fuzz(func(t *testing.T, message []byte) {
		if who, mac := answerer(message, hostAt(1)); who.IsValid() && len(mac) != 6 {
			t.Errorf("%s is at %q", who, mac)
		}
		if who, _ := answerer(message, netip.MustParseAddr("fe80::1")); who.Is4() {
			t.Errorf("%s answers by IPv6", who)
		}
	})
}
