package link

import (
	"reflect"
	"slices"
	"strings"
	"testing"
)

func TestOnlyRepeatedGapsMakeALinkLossy(t *testing.T) {
	clean := func(n int) string { return strings.Repeat(".", n) }
	for _, c := range []struct {
		name, beats string // "." arrives, "x" is lost, "o" was overtaken and arrives after all
		lost        int    // 0: not lossy
	}{
		{"no loss", clean(100), 0},
		{"one outage", clean(20) + strings.Repeat("x", 30) + ".", 0},
		{"an outage longer than the window", "." + strings.Repeat("x", 300) + ".", 0},
		{"two gaps", "..x...xx..", 0},
		{"three gaps", "..x...xx..x.", 4},
		{"reordering", "..x.o..x.o..x.o", 0},
		{"repaired", ".x.x.x.x" + clean(lossWindow/2), 0},
		{"rare loss", strings.Repeat("x"+clean(40), 5) + "x.", 0},
	} {
		var log beatLog
		skipped := uint64(0)
		for _, b := range c.beats {
			if b == 'x' {
				skipped++
				continue
			}
			log.note(skipped, b == 'o')
			skipped = 0
		}
		if lost, of, is := log.lossy(); is != (c.lost > 0) || is && (lost != c.lost || of != len(c.beats)) {
			t.Errorf("%s: lossy is %v, with %d of %d", c.name, is, lost, of)
		}
	}
}

func TestDiagnosisOfLossAndAddresses(t *testing.T) {
	t.Parallel()
	l := newLab(t, 2, 2)
	a, b := l.start(l.config(1)), l.start(l.config(2))
	whole(t, []*node{a, b}, "eth0", "eth1")
	sound := func() bool {
		return !slices.ContainsFunc([]Diagnosis{a.Diagnose(), b.Diagnose()}, func(d Diagnosis) bool { return len(d.Lossy)+len(d.Strays)+len(d.Unlisted) > 0 })
	}
	if !sound() {
		t.Fatalf("sound links: %+v, %+v", a.Diagnose(), b.Diagnose())
	}
	move := func(from, to string) {
		l.sh("ip -n %s addr del %s/24 dev eth1; ip -n %s addr add %s/24 dev eth1", l.ns(2), from, l.ns(2), to)
	}
	move("10.99.1.2", "10.99.1.22")
	eventually(t, "both ends name the changed address", func() bool {
		return reflect.DeepEqual(a.Diagnose().Strays, []Stray{{"node2", "eth1", "10.99.1.22", []string{"10.99.1.2"}}}) && slices.Equal(b.Diagnose().Unlisted, []string{"eth1"})
	})
	move("10.99.1.22", "10.99.1.2")
	l.loss(1, 30)
	eventually(t, "a lossy link", func() bool {
		return slices.ContainsFunc(a.Diagnose().Lossy, func(x Loss) bool { return x.Peer == "node2" })
	})
	l.sh("ip netns exec %s nft delete table inet loss", l.ns(1))
	eventually(t, "nothing after the repair", sound)
}

func TestSenderNeedsOurKey(t *testing.T) {
	f := testFrame()
	packet := f.encode(nil, testAuth(1))
	if node, ok := testKeys(1).Sender(slices.Clone(packet)); !ok || node != f.from {
		t.Errorf("got %q, %v", node, ok)
	}
	packet[len(packet)-1]++
	if node, ok := testKeys(1).Sender(packet); ok {
		t.Errorf("a damaged frame is from %q", node)
	}
}
