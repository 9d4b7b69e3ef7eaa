package ipvs

import (
	"fmt"
	"net/netip"
	"os/exec"
	"testing"
)

func TestNFTCounts(t *testing.T) {
	if _, err := exec.LookPath("nft"); err != nil {
		t.Skip("SKIPPED: nft is not installed")
	}
	for _, c := range []struct{ virtual, first, second string }{
		{"10.88.9.1:80", "10.88.1.2:80", "10.88.1.2:8080"},
		{"[fd00:9::1]:80", "[fd00:1::2]:80", "[fd00:1::2]:8080"},
	} {
		w := newWorld(t)
		server := newNS(t)
		w.cable(server, "s1", "10.88.1")
		shell := func(line string) func() error {
			return func() error {
				if out, err := exec.Command("sh", "-ec", line).CombinedOutput(); err != nil {
					return fmt.Errorf("%s: %w: %s", line, err, out)
				}
				return nil
			}
		}
		in(t, w.director, shell("ip a a fd00::1/64 dev qlvs-c; ip a a fd00:1::1/64 dev s1; echo 1 >/proc/sys/net/ipv6/conf/all/forwarding"))
		in(t, w.client, shell("ip a a fd00::2/64 dev qlvs-c-f; ip r a default via fd00::1"))
		in(t, server, shell("ip a a fd00:1::2/64 dev s1-f; ip r a default via fd00:1::1"))
		w.listen(server, "first", c.first)
		w.listen(server, "second", c.second)
		var n NFT
		s := Service{Protocol: TCP, Addr: netip.MustParseAddrPort(c.virtual), Scheduler: "wrr", Destinations: []Destination{dest(c.first, Masq, 2), dest(c.second, Masq, 1)}}
		expect := func(when string, asked int, want ...uint64) {
			t.Helper()
			w.apply(&n, Table{s})
			w.ask(asked, "http://"+c.virtual+"/")
			in(t, w.director, func() error {
				have, err := n.Read(t.Context())
				if err != nil {
					return err
				}
				for i, got := range []Stats{have[0].Stats, have[0].Destinations[0].Stats, have[0].Destinations[1].Stats} {
					// A request and an answer each have a handshake and a packet with headers.
					if got.Conns != want[i] || min(got.InPackets, got.OutPackets) < 2*want[i] || min(got.InBytes, got.OutBytes) < 200*want[i] || got.InBytes > 2000*(want[i]+1) {
						t.Errorf("%s, %s: counters %d are %+v, want %d connections", c.virtual, when, i, got, want[i])
					}
				}
				return nil
			})
		}
		expect("at first", 6, 6, 4, 2)
		s.Destinations[0].Weight = 0
		expect("after a server has failed", 2, 8, 4, 4)
		n = NFT{}
		expect("after a restart", 1, 9, 4, 5)
		in(t, w.director, shell(`saved=$(nft list ruleset); printf 'flush ruleset\n%s\n' "$saved" | nft -f -`))
		expect("after the ruleset was saved and loaded", 1, 10, 4, 6)

		// The table of 0.3.0 has no counters. Its services must be known before they get some.
		family := map[bool]string{false: "ip", true: "ip6"}[s.is6()] + " " + tableName
		in(t, w.director, shell(`for c in prerouting output; do nft "flush chain `+family+` count-$c; delete chain `+family+` count-$c"; done
			for s in connections in out; do nft "delete set `+family+` service-$s; delete set `+family+` server-$s"; done`))
		n = NFT{}
		in(t, w.director, func() error {
			if have, err := n.Services(t.Context()); err != nil || len(have) != 1 {
				return fmt.Errorf("without counters: %v, %v", have, err)
			}
			return nil
		})
		expect("after an upgrade", 1, 1, 0, 1)
	}
}
