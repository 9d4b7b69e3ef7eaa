package link

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/seedrow"
)

// newCable joins two pseudo terminals at the pace of a line.
func newCable(t *testing.T, baud int) *lab.Serial {
	c, err := lab.NewSerial(baud)
	if err != nil {
		t.Skipf("SKIPPED: no pseudo terminals here: %v", err)
	}
	t.Cleanup(c.Close)
	return c
}

// Two nodes over a line of 19200 baud alone: beats come in time while bulk data
// flows, and a pulled cable is found and healed.
func TestSerial(t *testing.T) {
	seedrow.Shows(t, "001-006", "002-053")
	t.Parallel()
	// A pause of the machine delays a heartbeat once, and data that holds it up does so every time.
	for range 3 {
		if !serialDelaysHeartbeats(t) {
			return
		}
	}
	t.Error("data held up the heartbeats in every attempt")
}

func serialDelaysHeartbeats(t *testing.T) (delays bool) {
	// Half of the time that the data takes: a busy machine holds up a beat as well, but not so long.
	const tooLong = 1500 * time.Millisecond
	cable := newCable(t, 19200)
	l := &netLab{t: t}
	var nodes []*node
	for i := 1; i <= 2; i++ {
		nodes = append(nodes, l.start(Config{
			Self: name(i), Nodes: []string{name(1), name(2)}, Keys: testKeys(2), Incarnation: 1,
			Media:     []Medium{{Kind: "serial", Device: cable.Ends[i-1], Baud: 19200}},
			Keepalive: 500 * time.Millisecond, Deadtime: 3 * time.Second, Warntime: tooLong,
		}))
	}
	a, b := nodes[0], nodes[1]
	up := func() bool { return a.up("node2", cable.Ends[0]) && b.up("node1", cable.Ends[1]) }
	eventually(t, "the line is up", up)

	m, at := pattern(6000, 1), time.Now()
	a.Message("node2", ccm.Bulk, m)
	b.Message("node1", ccm.Bulk, m)
	eventually(t, "bulk data flows", func() bool { return a.stats()[0].Sent > 10 })
	a.Message("node2", ccm.Control, []byte("urgent"))
	eventually(t, "two messages", func() bool { return len(b.messages("node1")) == 2 && len(a.messages("node2")) == 1 })
	t.Logf("6000 bytes each way took %v", time.Since(at))
	if got := b.messages("node1"); string(got[0]) != "urgent" || !bytes.Equal(got[1], m) {
		t.Error("what is urgent did not overtake, or the message was changed")
	}
	for _, n := range nodes {
		waited := time.Duration(n.media[0].(*serial).waited.Load())
		delays = delays || waited > tooLong || n.log.has("Late heartbeat")
		t.Logf("a beat waited %v for the line at the longest", waited)
	}

	cable.Cut()
	eventually(t, "dead", func() bool { return a.state("node2") == "dead" && b.state("node1") == "dead" })
	cable.Mend()
	eventually(t, "the line is up again", up)
	a.Message("node2", ccm.Control, []byte("back"))
	eventually(t, "a message", func() bool { return len(b.messages("node1")) == 3 })
	return delays
}

// TestBlockedSerial: a line that takes nothing holds up neither who sends nor the
// end; when it moves again the newest beats leave.
func TestBlockedSerial(t *testing.T) {
	t.Parallel()
	const baud = 460800
	cable := newCable(t, baud)
	l := &netLab{t: t}
	var nodes []*node
	for i := 1; i <= 2; i++ {
		nodes = append(nodes, l.start(Config{
			Self: name(i), Nodes: []string{name(1), name(2)}, Keys: testKeys(2), Incarnation: 1,
			Media:     []Medium{{Kind: "serial", Device: cable.Ends[i-1], Baud: baud}},
			Keepalive: 100 * time.Millisecond, Deadtime: time.Second,
		}))
	}
	a, b := nodes[0], nodes[1]
	up := func() bool { return a.up("node2", cable.Ends[0]) && b.up("node1", cable.Ends[1]) }
	eventually(t, "the line is up", up)
	cable.Block()
	s := a.media[0].(*serial)
	worst := time.Duration(0)
	written, since := s.written.Load(), time.Now()
	eventually(t, "the writer is blocked", func() bool {
		begin := time.Now()
		a.Broadcast(make([]byte, maxDatagram))
		worst = max(worst, time.Since(begin))
		if n := s.written.Load(); n != written {
			written, since = n, time.Now()
		}
		return len(s.urgent) == cap(s.urgent) && time.Since(since) > 500*time.Millisecond
	})
	for range 1000 {
		begin := time.Now()
		a.Broadcast(make([]byte, maxDatagram))
		worst = max(worst, time.Since(begin))
	}
	if worst > 10*time.Second { // the line is blocked for good
		t.Errorf("a beat waited %v for a blocked line", worst)
	}
	eventually(t, "the line is dead", func() bool { return a.state("node2") == "dead" })
	cable.Mend()
	eventually(t, "the line is up again", up)
	cable.Block()
	for range 200 {
		a.Broadcast(make([]byte, maxDatagram))
	}
	begin := time.Now()
	a.close()
	if d := time.Since(begin); d > 20*time.Second {
		t.Errorf("the end waited %v for a blocked line", d)
	}
}

func TestSlip(t *testing.T) {
	var u unpacker
	var got [][]byte
	frames := [][]byte{{1, 2, 3}, {slipEnd, slipEsc, 0, slipEscEnd, slipEscEsc}, bytes.Repeat([]byte{slipEnd}, maxFrame)}
	line := []byte("noise before")
	for _, f := range frames {
		line = pack(line, f)
	}
	line = append(line, slipEsc, 1, 2, slipEnd)                 // broken
	line = append(line, bytes.Repeat([]byte{7}, 3*maxFrame)...) // too long
	line = append(line, slipEnd, slipEsc, slipEnd)              // broken at its end
	line = pack(line, []byte("last"))
	for _, c := range line {
		if f := u.feed(c); f != nil {
			got = append(got, bytes.Clone(f))
		}
	}
	want := append([][]byte{[]byte("noise before")}, append(frames, []byte("last"))...)
	if len(got) != len(want) {
		t.Fatalf("%d frames, want %d", len(got), len(want))
	}
	for i := range want {
		if !bytes.Equal(got[i], want[i]) {
			t.Errorf("frame %d: %x, want %x", i, got[i], want[i])
		}
	}
}

// Data leaves a serial line as soon as a network is there again: it would take minutes.
func TestDataLeavesTheSerialLine(t *testing.T) {
	t.Parallel()
	cable := newCable(t, 19200)
	l := newLab(t, 2, 1)
	var nodes []*node
	for i := 1; i <= 2; i++ {
		c := l.config(i)
		c.Media = append(c.Media, Medium{Kind: "serial", Device: cable.Ends[i-1], Baud: 19200})
		c.Keepalive, c.Deadtime = 500*time.Millisecond, 3*time.Second
		nodes = append(nodes, l.start(c))
	}
	a, b := nodes[0], nodes[1]
	whole(t, nodes, "eth0")
	eventually(t, "the line is up", func() bool { return a.up("node2", cable.Ends[0]) && b.up("node1", cable.Ends[1]) })
	slow := func() bool {
		peers := a.Peers()
		return peers[slices.IndexFunc(peers, func(p ccm.PeerStatus) bool { return p.Name == "node2" })].Slow
	}
	l.cut(2, 0)
	a.Message("node2", ccm.Control, []byte("sent again"))
	eventually(t, "a message by every path", func() bool { return len(b.messages("node1")) == 1 })
	if slow() && a.up("node2", "eth0") {
		t.Error("a few lost packets have moved the data to the line")
	}
	eventually(t, "the network is down", func() bool { return !a.up("node2", "eth0") && !b.up("node1", "eth0") })
	a.Message("node2", ccm.Control, []byte("by the line"))
	eventually(t, "a message by the line", func() bool { return len(b.messages("node1")) == 2 && slow() })
	l.mend(2, 0)
	whole(t, nodes, "eth0")
	a.Message("node2", ccm.Bulk, pattern(200_000, 1))
	eventually(t, "200 kB", func() bool { return len(b.messages("node1")) == 3 && !slow() })
}
