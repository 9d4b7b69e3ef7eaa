package ipvs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"
)

// ask gets n pages of the virtual address, each by a connection of its own, and
// counts the answers.
func (w *world) ask(n int, url string) map[string]int {
	w.t.Helper()
	got := map[string]int{}
	for range n {
		in(w.t, w.client, func() error {
			// The connection is made by this very thread, in the client's namespace.
			addr := strings.TrimSuffix(strings.TrimPrefix(url, "http://"), "/")
			c, err := net.DialTimeout("tcp", addr, 30*time.Second)
			if err != nil {
				return err
			}
			defer c.Close()
			client := http.Client{Timeout: 30 * time.Second, Transport: &http.Transport{DisableKeepAlives: true,
				DialContext: func(context.Context, string, string) (net.Conn, error) { return c, nil }}}
			r, err := client.Get(url)
			if err != nil {
				return err
			}
			defer r.Body.Close()
			b, err := io.ReadAll(r.Body)
			got[string(b)]++
			return err
		})
	}
	return got
}

func (w *world) apply(n *NFT, t Table) {
	w.t.Helper()
	in(w.t, w.director, func() error { return n.Apply(context.Background(), t) })
}

func dest(addr string, f Forward, weight int) Destination {
	return Destination{Addr: netip.MustParseAddrPort(addr), Forward: f, Weight: weight}
}

// Real connections through a director that has no IPVS: by turns, by weight,
// without those of weight 0, to another port, by hash, and as direct routing is
// approximated.
func TestNFTDistributes(t *testing.T) {
	w := newWorld(t)
	w.server("s1", "10.88.1", 80)
	w.server("s2", "10.88.2", 80)
	w.server("s3", "10.88.3", 8080)
	var n NFT
	if _, err := exec.LookPath("nft"); err != nil {
		t.Skip("SKIPPED: nft is not installed")
	}
	vip := netip.MustParseAddrPort("10.88.9.1:80")
	s := Service{Protocol: TCP, Addr: vip, Scheduler: "rr", Destinations: []Destination{
		dest("10.88.1.2:80", Masq, 1), dest("10.88.2.2:80", Masq, 5), dest("10.88.3.2:8080", Masq, 1)}}
	expect := func(asked int, want string) {
		t.Helper()
		w.apply(&n, Table{s})
		got := w.ask(asked, "http://10.88.9.1:80/")
		if text := fmt.Sprint(got); text != want {
			t.Errorf("%s %v: %s, want %s", s.Scheduler, s.Destinations, text, want)
		}
	}
	// Masq: the servers see the client.
	expect(6, "map[s1 10.88.0.2:2 s2 10.88.0.2:2 s3 10.88.0.2:2]")
	s.Scheduler = "wrr"
	s.Destinations[1].Weight = 2
	expect(8, "map[s1 10.88.0.2:2 s2 10.88.0.2:4 s3 10.88.0.2:2]")
	s.Destinations[1].Weight = 0 // a real server that does not answer
	expect(6, "map[s1 10.88.0.2:3 s3 10.88.0.2:3]")
	s.Scheduler, s.Destinations[1].Weight = "sh", 1
	w.apply(&n, Table{s})
	if got := w.ask(6, "http://10.88.9.1:80/"); len(got) != 1 {
		t.Errorf("sh: %v", got)
	}
	s.Scheduler, s.Persistent = "rr", 60*time.Second
	w.apply(&n, Table{s})
	if got := w.ask(6, "http://10.88.9.1:80/"); len(got) != 1 {
		t.Errorf("persistent: %v", got)
	}
	// A fallback on the director itself.
	w.listen(w.director, "sorry", vip.String())
	s.Destinations = []Destination{dest("127.0.0.1:80", Route, 1)}
	expect(1, "map[sorry 10.88.0.2:1]")
	// Direct routing: the servers see the director.
	s.Persistent, s.Destinations = 0, []Destination{dest("10.88.1.2:80", Route, 1), dest("10.88.2.2:80", Tunnel, 1)}
	expect(4, "map[s1 10.88.1.1:2 s2 10.88.2.1:2]")
	if said := strings.Join(Table{s}.Approximations(), "; "); said != "TCP 10.88.9.1:80: destination 10.88.1.2 is reached by NAT, and sees the director as client; TCP 10.88.9.1:80: destination 10.88.2.2 is reached by NAT, and sees the director as client" {
		t.Errorf("approximations: %s", said)
	}

	// What somebody changes is repaired, once, and counted.
	rehook := func(how string) string {
		return "flush chain ip quorate_lvs prerouting ; delete chain ip quorate_lvs prerouting ; add chain ip quorate_lvs prerouting " + how +
			` ; add rule ip quorate_lvs prerouting jump choose comment "services"`
	}
	for i, damage := range []string{"add table ip quorate_lvs { flags dormant ; }", "add chain ip quorate_lvs postrouting { policy drop ; }",
		rehook("{ type nat hook output priority -100 ; }"), rehook("{ type nat hook prerouting priority 7 ; }"), rehook(""),
		"flush chain ip quorate_lvs prerouting", "flush map ip quorate_lvs services", "delete table ip quorate_lvs",
		"flush chain ip quorate_lvs tcp-10.88.9.1.80", "flush ruleset"} {
		in(t, w.director, func() error { return exec.Command("nft", damage).Run() })
		w.apply(&n, Table{s})
		w.apply(&n, Table{s})
		if n.Repairs() != i+1 {
			t.Errorf("%d repairs after %q", n.Repairs(), damage)
		}
		expect(2, "map[s1 10.88.1.1:1 s2 10.88.2.1:1]")
	}
	// The kernel counts, and knows the connections.
	in(t, w.director, func() error {
		have, err := n.Read(context.Background())
		if err != nil {
			return err
		}
		if d := have[0].Destinations; have[0].Stats.Conns != 2 || d[0].Active+d[0].Inactive < 1 || d[1].Active+d[1].Inactive < 1 {
			t.Errorf("%+v", have)
		}
		if err := n.Zero(context.Background(), &s); err != nil {
			return err
		}
		if have, err = n.Read(context.Background()); err == nil && have[0].Stats.Conns != 0 {
			t.Errorf("%d connections after zeroing", have[0].Stats.Conns)
		}
		list, err := n.Connections(context.Background())
		if len(list) < 2 || list[0].Virtual != vip || list[0].Client.Addr().String() != "10.88.0.2" {
			t.Errorf("%+v", list)
		}
		return err
	})
	in(t, w.director, func() error { return n.Apply(context.Background(), nil) })
	in(t, w.director, func() error {
		out, err := exec.Command("nft", "list", "ruleset").Output()
		if len(out) > 0 {
			t.Errorf("left behind: %s", out)
		}
		return err
	})
}

// Services by mark and of every port, with and without masquerading, in IPv4 and IPv6;
// and what the program nft makes of all that.
func TestNFTOtherServices(t *testing.T) {
	if _, err := exec.LookPath("nft"); err != nil {
		t.Skip("SKIPPED: nft is not installed")
	}
	w := newWorld(t)
	s1, s2 := w.server("s1", "10.88.1", 99), w.server("s2", "10.88.2", 99)
	for i, ns := range []netns.NsHandle{w.client, s1, s2} {
		name := []string{"qlvs-c", "s1", "s2"}[i]
		in(t, w.director, func() error {
			return ip([]string{"addr", "add", fmt.Sprintf("fd88:%d::1/64", i), "dev", name, "nodad"}, []string{"-6", "addr", "replace", "fd88:9::1/128", "dev", "lo"})
		})
		in(t, ns, func() error {
			return ip([]string{"addr", "add", fmt.Sprintf("fd88:%d::2/64", i), "dev", name + "-f", "nodad"}, []string{"-6", "route", "add", "default", "via", fmt.Sprintf("fd88:%d::1", i)})
		})
	}
	w.listen(s1, "s1", "[fd88:1::2]:99")
	w.listen(s2, "s2", "[fd88:2::2]:99")
	in(t, w.director, func() error {
		for _, l := range []string{"add table inet m", "add chain inet m p { type filter hook prerouting priority -150 ; }", "add rule inet m p tcp dport 99 meta mark set 7"} {
			if out, err := exec.Command("nft", l).CombinedOutput(); err != nil {
				return fmt.Errorf("%s: %w: %s", l, err, out)
			}
		}
		return os.WriteFile("/proc/sys/net/ipv6/conf/all/forwarding", []byte("1"), 0)
	})
	var n NFT
	for rules, want := range map[string]string{
		"-A -f 7 -s rr\n-a -f 7 -r 10.88.1.2 -m\n-a -f 7 -r 10.88.2.2 -g":                                                  "map[s1 10.88.0.2:2 s2 10.88.2.1:2]",
		"-A -t 10.88.9.1:0 -p 60 -M 255.255.255.0\n-a -t 10.88.9.1:0 -r 10.88.1.2 -m":                                      "map[s1 10.88.0.2:4]",
		"-A -f 7 -6 -s rr\n-a -f 7 -6 -r fd88:1::2 -m\n-a -f 7 -6 -r fd88:2::2 -g":                                         "map[s1 fd88::2:2 s2 fd88:2::1:2]",
		"-A -t [fd88:9::1]:99 -s rr\n-a -t [fd88:9::1]:99 -r [fd88:1::2]:99 -g\n-a -t [fd88:9::1]:99 -r [fd88:2::2]:99 -m": "map[s1 fd88:1::1:2 s2 fd88::2:2]",
		"-A -t [fd88:9::1]:0 -p 60 -M 64\n-a -t [fd88:9::1]:0 -r fd88:2::2 -m":                                             "map[s2 fd88::2:4]",
	} {
		table, err := ParseRules(rules)
		if err != nil {
			t.Fatal(err)
		}
		w.apply(&n, table)
		url := "http://10.88.9.1:99/"
		if table[0].is6() {
			url = "http://[fd88:9::1]:99/"
		}
		if got := fmt.Sprint(w.ask(4, url)); got != want {
			t.Errorf("%s\n%s, want %s", rules, got, want)
		}
		in(t, w.director, func() error {
			out, err := exec.Command("nft", "list", "ruleset").CombinedOutput()
			if err != nil {
				t.Errorf("%s\n%s", rules, out)
			}
			return err
		})
	}
}

// Programs that change the table at the same time lose nothing of each other's.
func TestNFTChangesTogether(t *testing.T) {
	ns := newNS(t)
	s := Service{Protocol: TCP, Addr: netip.MustParseAddrPort("10.0.0.1:80"), Scheduler: "rr"}
	in(t, ns, func() error { return new(NFT).Change(context.Background(), Change{Do: AddService, Service: s}) })
	var wait sync.WaitGroup
	for i := range 20 {
		wait.Go(func() {
			err := inside(ns, func() error {
				return new(NFT).Change(context.Background(), Change{AddDestination, s, dest(fmt.Sprintf("10.0.1.%d:80", i), Masq, 1)})
			})
			if err != nil {
				t.Error(err)
			}
		})
	}
	wait.Wait()
	in(t, ns, func() error {
		have, err := new(NFT).Read(context.Background())
		if len(have) != 1 || len(have[0].Destinations) != 20 {
			t.Errorf("%s", have.Rules())
		}
		return err
	})
}

// bigTable has 500 services of 20 destinations.
func bigTable() (big Table) {
	for i := range 500 {
		s := Service{Protocol: TCP, Addr: netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 1, byte(i / 250), byte(i % 250)}), 80), Scheduler: "wrr"}
		for j := range 20 {
			s.Destinations = append(s.Destinations, dest(fmt.Sprintf("10.%d.%d.%d:80", 2+i/250, i%250, j), Masq, 1+j%3))
		}
		big = append(big, s)
	}
	return big
}

// A whole big table is applied; IPv6, marks and UDP are taken. A second value, as of
// another program, finds all of it.
func TestNFTBigTable(t *testing.T) {
	ns := newNS(t)
	big := append(bigTable(), Service{Protocol: UDP, Addr: netip.MustParseAddrPort("[fd00::1]:53"), Scheduler: "rr", Destinations: []Destination{dest("[fd00::2]:53", Route, 1)}},
		Service{Mark: 7, Scheduler: "rr", Destinations: []Destination{dest("10.9.0.1:0", Masq, 1), dest("10.9.0.2:0", Route, 1)}},
		Service{Mark: 7, V6: true, Scheduler: "sh", Destinations: []Destination{dest("[fd00::2]:0", Route, 1)}},
		Service{Protocol: TCP, Addr: netip.MustParseAddrPort("10.1.9.9:0"), Persistent: time.Minute, Group: 24, Destinations: []Destination{dest("10.9.0.1:0", Masq, 9)}},
		Service{Protocol: TCP, Addr: netip.MustParseAddrPort("10.1.9.8:80")})
	var n, other NFT
	in(t, ns, func() error {
		for range 2 {
			if err := n.Apply(context.Background(), big); err != nil {
				return err
			}
		}
		have, err := other.Read(context.Background())
		if left := Diff(have, big, nil); len(left) > 0 || len(have) != len(big) {
			t.Errorf("%d services, and it lacks %v", len(have), left)
		}
		return err
	})
	if n.Repairs() != 0 {
		t.Errorf("%d repairs of what nobody changed", n.Repairs())
	}
}

// BenchmarkNFT shows what 500 services of 20 destinations cost: the processor's time
// (cpu-ms/op) is that of the program and of the kernel together.
func BenchmarkNFT(b *testing.B) {
	ctx, big := context.Background(), bigTable()
	less := big.clone()
	less[7].Destinations[3].Weight = 0
	var n NFT
	stranger := Change{Do: AddService, Service: Service{Protocol: UDP, Addr: netip.MustParseAddrPort("10.0.0.1:53"), Scheduler: "rr"}}
	for _, c := range []struct {
		name string
		do   func(i int) error
	}{
		{"reload", func(int) error { return errors.Join(n.Apply(ctx, nil), n.Apply(ctx, big)) }},
		{"unchanged", func(int) error { return n.Apply(ctx, big) }},
		{"one-weight", func(i int) error { return n.Apply(ctx, []Table{less, big}[i%2]) }},
		{"after-others", func(i int) error {
			stranger.Do = []Verb{AddService, DeleteService}[i%2]
			return errors.Join((&NFT{}).Change(ctx, stranger), n.Apply(ctx, big))
		}},
		{"after-a-firewall", func(i int) error {
			if out, err := exec.Command("nft", []string{"add", "delete"}[i%2], "table", "ip", "firewall").CombinedOutput(); err != nil {
				return fmt.Errorf("nft: %w: %s", err, out)
			}
			return n.Apply(ctx, big)
		}},
		{"read", func(int) error { _, err := n.Read(ctx); return err }},
	} {
		b.Run(c.name, func(b *testing.B) {
			b.ReportAllocs()
			in(b, newNS(b), func() error {
				n = NFT{}
				if err := n.Apply(ctx, big); err != nil {
					return err
				}
				var before, after unix.Rusage
				_ = unix.Getrusage(unix.RUSAGE_SELF, &before)
				b.ResetTimer()
				for i := range b.N {
					if err := c.do(i); err != nil {
						return err
					}
				}
				_ = unix.Getrusage(unix.RUSAGE_SELF, &after)
				spent := after.Utime.Nano() + after.Stime.Nano() - before.Utime.Nano() - before.Stime.Nano()
				b.ReportMetric(float64(spent)/1e6/float64(b.N), "cpu-ms/op")
				return nil
			})
		})
	}
}

func TestNoIPVSIsSaid(t *testing.T) {
	err := Available()
	if err == nil {
		t.Skip("SKIPPED: this kernel has IPVS")
	}
	if !errors.Is(err, ErrNoIPVS) || !strings.Contains(err.Error(), "this kernel has no IPVS") {
		t.Error(err)
	}
}

// A client that keeps its port is not stuck with a removed server, nor with none.
func TestNFTMovesUDPFlows(t *testing.T) {
	w := newWorld(t)
	for name, prefix := range map[string]string{"s1": "10.88.1", "s2": "10.88.2"} {
		in(t, w.server(name, prefix, 80), func() error {
			c, err := net.ListenPacket("udp4", ":53")
			if err != nil {
				return err
			}
			t.Cleanup(func() { c.Close() })
			go func() {
				for {
					_, from, err := c.ReadFrom(make([]byte, 1))
					if err != nil {
						return
					}
					_, _ = c.WriteTo([]byte(name), from)
				}
			}()
			return nil
		})
	}
	s := Service{Protocol: UDP, Addr: netip.MustParseAddrPort("10.88.9.1:53"), Scheduler: "rr"}
	var client net.Conn
	in(t, w.client, func() (err error) { client, err = net.Dial("udp", s.Addr.String()); return err })
	defer client.Close()
	var n NFT
	for _, step := range []struct {
		to   []Destination
		want string
	}{
		{[]Destination{dest("10.88.1.2:53", Masq, 0)}, ""},
		{[]Destination{dest("10.88.1.2:53", Masq, 1)}, "s1"},
		{[]Destination{dest("10.88.1.2:53", Masq, 0), dest("10.88.2.2:53", Masq, 1)}, "s1"}, // drained
		{[]Destination{dest("10.88.2.2:53", Masq, 1)}, "s2"},
	} {
		s.Destinations = step.to
		w.apply(&n, Table{s})
		answer := make([]byte, 2)
		_ = client.SetDeadline(time.Now().Add(30 * time.Second))
		_, _ = client.Write([]byte{0})
		if size, err := client.Read(answer); string(answer[:size]) != step.want {
			t.Fatalf("%v: answered by %q (%v), want %q", step.to, answer[:size], err, step.want)
		}
	}
}
