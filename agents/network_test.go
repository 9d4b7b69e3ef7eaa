package agents

import (
	"errors"
	"mime"
	"net/mail"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/icmp"
	"golang.org/x/net/ipv6"
)

func ipCommand(t *testing.T, args string) string {
	t.Helper()
	out, err := exec.Command("ip", strings.Fields(args)...).CombinedOutput()
	if err != nil {
		t.Fatalf("ip %s: %v: %s", args, err, out)
	}
	return string(out)
}

func TestLVSSupportReturnsOnlyWhatItBorrowed(t *testing.T) {
	near, _ := pair(t, "qagent-a", "qagent-b", "192.168.10.1/24")
	p := map[string]string{"ip": "192.168.10.51", "lvs_support": "true", "ARP_REPEAT": "0"}
	onLoopback := func(want bool) {
		t.Helper()
		if got := ipCommand(t, "-o addr show lo"); strings.Contains(got, "192.168.10.51/32") != want {
			t.Fatalf("on lo, want %v: %s", want, got)
		}
	}
	life(t, "IPaddr", p, step{"start", 0}, step{"stop", 0}, step{"monitor", 7})
	onLoopback(false)
	ipCommand(t, "addr add 192.168.10.51/32 dev lo label lo:vip")
	for _, forced := range []bool{false, true} {
		life(t, "IPaddr", p, step{"monitor", 7}, step{"start", 0}, step{"monitor", 0})
		onLoopback(false)
		if forced {
			must(t, RemoveAddress(netip.MustParseAddr(p["ip"])))
		}
		life(t, "IPaddr", p, step{"stop", 0})
		onLoopback(true)
	}
	want(t, near, "192.168.10.1/24 qagent-a")
	ipCommand(t, "addr del 192.168.10.51/32 dev lo label lo:vip")
}

func TestAlternativeInterfaceNames(t *testing.T) {
	near, _ := pair(t, "qagent-a", "qagent-b", "192.168.10.1/24")
	for _, name := range []string{"enp2s5", "enp175s0f1npf1vf12"} {
		ipCommand(t, "link property add dev qagent-a altname "+name)
		p := map[string]string{"ip": "192.168.10.51", "nic": name, "arp_count": "0"}
		life(t, "IPaddr2", p, step{"start", 0}, step{"monitor", 0})
		want(t, near, "192.168.10.1/24 qagent-a", "192.168.10.51/24 qagent-a")
		life(t, "IPaddr2", p, step{"stop", 0}, step{"monitor", 7})
		life(t, "Route", map[string]string{"destination": "10.9.0.0/16", "device": name}, step{"start", 0}, step{"monitor", 0}, step{"stop", 0})
	}
}

func TestLifetimeSparesTheSharedPrefixRoute(t *testing.T) {
	for own, route := range map[string]string{"": "metric 256 pref", "valid_lft 9900 preferred_lft 9900": "expires 98"} {
		t.Run(own, func(t *testing.T) {
			pair(t, "qagent-a", "qagent-b")
			ipCommand(t, "addr add 2001:db8::1/64 dev qagent-a nodad "+own)
			floating := "2001:db8::51/64 dev qagent-a nodad " + own
			ipCommand(t, "addr add "+floating)
			for range 2 {
				_, err := SetLifetimes(map[netip.Addr]bool{netip.MustParseAddr("2001:db8::51"): true}, 30)
				must(t, err)
			}
			got := strings.NewReplacer("linkdown ", "", "9900sec", "9899sec").Replace(ipCommand(t, "-6 route show 2001:db8::/64"))
			if first, _, _ := strings.Cut(got, "\n"); !strings.Contains(first, route) || strings.Count(got, "metric 256 ") != 1 {
				t.Errorf("want the node's route first, with %q: %s", route, got)
			}
		})
	}
}

// Whatever the order and the masks, connections leave from the floating address only to a subnet of its own.
func TestFloatingAddressIsNoSource(t *testing.T) {
	for _, c := range []struct{ ip, mask, own, subnet, near, gateway string }{
		{"2001:db8::51", "64", "2001:db8::1/64", "2001:db8::/64", "2001:db8::52", "fe80::9"},
		{"192.168.10.51", "24", "192.168.10.1/24", "192.168.10.0/24", "192.168.10.52", "192.168.10.9"},
	} {
		t.Run(c.ip, func(t *testing.T) {
			pair(t, "qagent-a", "qagent-b", "10.3.0.1/24")
			ipCommand(t, "addr add 2001:db8:3::1/64 dev qagent-a nodad")
			ip, own := netip.MustParseAddr(c.ip), netip.MustParsePrefix(c.own)
			p := map[string]string{"ip": c.ip, "nic": "qagent-a", "cidr_netmask": c.mask, "arp_count": "0"}
			life(t, "IPaddr2", p, step{"start", 0})
			wantWay(t, c.near, "src "+c.ip+" ")

			// This is how NetworkManager adds an address.
			ipCommand(t, "addr add "+c.own+" dev qagent-a noprefixroute"+map[bool]string{true: " nodad"}[ip.Is6()])
			wait(t, "the route of the network manager", func() bool {
				return exec.Command("ip", "route", "add", c.subnet, "dev", "qagent-a", "metric", "100", "src", own.Addr().String()).Run() == nil
			})
			_, err := SetLifetimes(map[netip.Addr]bool{ip: true}, 60)
			must(t, err)
			wantWay(t, c.near, "src "+own.Addr().String()+" ")
			wantWay(t, c.near, map[bool]string{true: "metric 100 "}[ip.Is6()])
			life(t, "IPaddr2", p, step{"stop", 0})
			if got := allRoutes(t); strings.Count(got, c.subnet) != 1 {
				t.Errorf("want only the node's route to %s:\n%s", c.subnet, got)
			}

			ipCommand(t, "route add default via "+c.gateway+" dev qagent-a")
			for _, bits := range []int{own.Bits(), own.Bits() + 1} {
				p["cidr_netmask"] = strconv.Itoa(bits)
				life(t, "IPaddr2", p, step{"start", 0})
				for _, to := range []string{c.near, map[bool]string{true: "2001:db8:1::1", false: "203.0.113.1"}[ip.Is6()]} {
					wantWay(t, to, "src "+own.Addr().String()+" ")
				}
				life(t, "IPaddr2", p, step{"stop", 0})
			}
		})
	}
}

func TestSavedAddress(t *testing.T) {
	pair(t, "qagent-a", "qagent-b", "192.168.10.1/24")
	ip, forever := netip.MustParseAddr("192.168.10.51"), func() (int, bool) { return 0, true }
	ipCommand(t, "addr add 192.168.10.51/24 brd 192.168.10.254 dev qagent-a label qagent-a:x metric 7 noprefixroute")
	before := ipCommand(t, "-o -4 addr show qagent-a")
	saved, err := SaveAddresses()
	must(t, err)
	ipCommand(t, "addr del 192.168.10.51/24 dev qagent-a")
	asked := 0
	if err := saved[ip].Restore(func() (int, bool) { asked++; return 9, asked == 1 }); !errors.Is(err, ErrReleased) || valid(t, ip.String()) >= 0 {
		t.Fatalf("the lease ended during the restore: %v", err)
	}
	must(t, saved[ip].Restore(forever))
	if after := ipCommand(t, "-o -4 addr show qagent-a"); after != before {
		t.Errorf("restored as\n%swant\n%s", after, before)
	}
	must(t, RemoveAddress(ip))
	if err := saved[ip].Restore(forever); !errors.Is(err, ErrReleased) || valid(t, ip.String()) >= 0 {
		t.Errorf("after a release: %v", err)
	}
}

func TestRouterFlagFollowsForwarding(t *testing.T) {
	pair(t, "qagent-a", "qagent-b")
	for _, c := range []struct {
		ip, forwarding string
		flags          byte
	}{{"2001:db8::51", "0", 0x20}, {"2001:db8::52", "1", 0xa0}} {
		must(t, os.WriteFile("/proc/sys/net/ipv6/conf/qagent-a/forwarding", []byte(c.forwarding), 0))
		conn, err := icmp.ListenPacket("ip6:ipv6-icmp", "::")
		must(t, err)
		defer conn.Close()
		must(t, conn.SetReadDeadline(time.Now().Add(30*time.Second)))
		p := map[string]string{"ip": c.ip, "nic": "qagent-a", "cidr_netmask": "64", "arp_count": "100"}
		life(t, "IPaddr2", p, step{"start", 0})
		b := make([]byte, 128)
		for b[0] != byte(ipv6.ICMPTypeNeighborAdvertisement) || netip.AddrFrom16([16]byte(b[8:])).String() != c.ip {
			_, _, err := conn.ReadFrom(b)
			must(t, err)
		}
		if b[4] != c.flags {
			t.Errorf("forwarding=%s: flags %#x, want %#x", c.forwarding, b[4], c.flags)
		}
		life(t, "IPaddr2", p, step{"stop", 0})
	}
}

func TestMailSubjectStaysOneHeader(t *testing.T) {
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "sendmail"), []byte("#!/bin/sh\n/bin/cat >$0.out\n"), 0o755))
	t.Setenv("PATH", dir)
	life(t, "MailTo", map[string]string{"email": "ops@example.org", "subject": "Büro\r\nFloor: 2"}, step{"start", 0})
	text, err := os.ReadFile(filepath.Join(dir, "sendmail.out"))
	must(t, err)
	m, err := mail.ReadMessage(strings.NewReader(string(text)))
	must(t, err)
	raw := m.Header.Get("Subject")
	subject, err := new(mime.WordDecoder).DecodeHeader(raw)
	if err != nil || !strings.HasPrefix(subject, "Büro Floor: 2 Takeover") || strings.Contains(raw, "ü") || m.Header.Get("Floor") != "" {
		t.Errorf("subject %q, %v in\n%s", subject, err, text)
	}
}
