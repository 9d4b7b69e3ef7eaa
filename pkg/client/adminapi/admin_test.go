package adminapi

import (
	"bytes"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/ccm/link"
	"github.com/quorate/quorate/pkg/auth/secrets"
	"github.com/quorate/quorate/pkg/config/hacf"
)

const twoNetworks = `# two networks
node Alice,bob # rack 1
weight bob 50
ucast eth1 10.1.0.2
udpport 700
ucast eth2 10.2.0.2
crm yes`

var changedVoters = agree.Voters{"alice": {Weight: 100}, "carol": {Weight: 99}, "w": {Weight: 100, Arbiter: true}}

func ucast(addresses ...string) *Links {
	links := new(Links)
	for _, a := range addresses {
		links.Add = append(links.Add, hacf.Medium{Kind: hacf.Ucast, Address: a})
	}
	return links
}

func TestRewriteLinksAndLines(t *testing.T) {
	host := Host{Own: []string{"10.1.0.1"}, Networks: map[netip.Prefix]string{netip.MustParsePrefix("10.3.0.0/16"): "eth3"}}
	const link, secret = "ucast eth1 10.1.0.2\n", "env password=hunter2\n"
	moved := &Links{Add: []hacf.Medium{{Kind: hacf.Ucast, Address: "10.1.0.2", Port: 700}}, Drop: []hacf.Medium{{Kind: hacf.Ucast, Address: "10.1.0.2", Port: 694}}}
	for _, c := range []struct {
		text   string
		change Change
		want   string
	}{
		{link, Change{Links: ucast("10.1.0.1", "10.3.0.2")}, link + "ucast eth3 10.3.0.2\n"},
		{link, Change{Links: moved}, "udpport 700\n" + link},
		{"udpport 700\n" + link, Change{Links: &Links{Add: moved.Drop, Drop: moved.Add}}, link},
		{"bcast eth0 eth1 # both\n", Change{Links: &Links{Drop: []hacf.Medium{{Kind: hacf.Bcast, Iface: "eth0"}}}}, "bcast eth1 # both\n"},
		{link + secret + "debug 1\ncrm  yes # stays\n", Change{Lines: []string{"metrics :1", "crm yes"}}, link + secret + "crm  yes # stays\nmetrics :1\n"},
		{"serial /dev/ttyS0\n", Change{Lines: []string{"baud 9600", "serial /dev/ttyS0"}}, "baud 9600\nserial /dev/ttyS0\n"},
	} {
		for _, text := range []string{c.text, c.want} {
			if got, err := host.Rewrite(text, c.change); err != nil || got != c.want {
				t.Errorf("%q gives %q, want %q: %v", text, got, c.want, err)
			}
		}
	}
}

func TestEditionKeepsWhatANodeHasMissed(t *testing.T) {
	now := time.Now()
	first := Edition{}.With(Change{Timers: Timers{"deadtime": time.Minute}, Lines: []string{"debug 1"}}, "a", now)
	// The clock of the second command is behind.
	second := first.With(Change{Timers: Timers{"keepalive": time.Second}, Key: &Rotation{Digest: "new"}}, "b", now.Add(-time.Hour))
	merged, news := first.Merge(second)
	if c := merged.HACF(PartTimers, PartLines); !news || len(c.Timers) != 2 || len(c.Lines) != 1 || !second.Covers(first) {
		t.Errorf("%+v", merged)
	}
	further := Edition{PartKey: {Serial: second[PartKey].Serial, Change: Change{Key: &Rotation{Digest: "new", Stage: Send}}}}
	if merged, _ = second.Merge(further); merged.Rotation().Stage != Send || !merged.Covers(second) || second.Covers(merged) {
		t.Errorf("%+v", merged.Rotation())
	}
}

func TestRewrite(t *testing.T) {
	const want = `# two networks
node	Alice # rack 1
node	carol
weight	carol 99
arbiter	w
ucast eth1 10.1.0.2
ucast eth1 10.1.0.3
udpport 700
ucast eth2 10.2.0.2
ucast eth2 10.2.0.3
crm yes
`
	for _, text := range []string{twoNetworks, want, "\ufeff" + strings.ReplaceAll(twoNetworks, "\n", "\r\n")} {
		got, err := Host{}.Rewrite(text, Change{Voters: changedVoters, Links: ucast("10.2.0.3", "10.1.0.3", "10.1.0.2")})
		if err != nil || strings.ReplaceAll(got, "\r", "") != want {
			t.Errorf("%v\n%s", err, got)
		}
	}
	if _, err := (Host{}).Rewrite(twoNetworks, Change{Voters: agree.Voters{"two\nlines": {}}}); err == nil {
		t.Error("a name of two lines was written")
	}
}

func FuzzRewrite(f *testing.F) {
	f.Add(twoNetworks)
	f.Fuzz(func(t *testing.T, text string) {
		if _, _, err := hacf.Parse(strings.NewReader(text), "before"); err != nil {
			return
		}
		change := Change{Voters: changedVoters, Links: ucast("10.1.0.3"), Timers: Timers{"deadtime": time.Minute}, Lines: []string{"crm yes", "metrics :9664"}}
		after, err := Host{}.Rewrite(text, change)
		if again, _ := (Host{}).Rewrite(after, change); !SameDirectives(again, after) {
			t.Errorf("a second call makes\n%s\nof\n%s", again, after)
		}
		conf, _, _ := hacf.Parse(strings.NewReader(after), "after")
		if err != nil || !slices.Equal(slices.Sorted(slices.Values(conf.Nodes)), []string{"alice", "carol"}) || conf.Weights["carol"] != 99 {
			t.Errorf("%v\n%s", err, after)
		}
	})
}

func TestSeal(t *testing.T) {
	old, next := link.Key{Method: link.SHA1, Secret: []byte("old")}, link.Key{Method: link.AESGCM, Secret: []byte("next")}
	set := secrets.Set{{Resource: "db", Name: "pw", Value: "hunter22", Version: 1}}
	sealed, err := Seal(&link.Keys{Sign: 1, ByID: map[int]link.Key{1: old}}, set)
	if err != nil || bytes.Contains(sealed, []byte("hunter22")) {
		t.Fatalf("%q %v", sealed, err)
	}
	if got, err := Unseal(&link.Keys{Sign: 2, ByID: map[int]link.Key{1: old, 2: next}}, sealed); err != nil || !slices.Equal(got, set) {
		t.Errorf("during a rotation: %v %v", got, err)
	}
	if _, err := Unseal(&link.Keys{Sign: 1, ByID: map[int]link.Key{1: next}}, sealed); err == nil {
		t.Error("another key opened it")
	}
	if _, err := Seal(&link.Keys{Sign: 1, ByID: map[int]link.Key{1: {Method: link.CRC}}}, set); err == nil {
		t.Error("sealed without a key")
	}
}
