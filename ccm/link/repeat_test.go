package link

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/ccm"
)

func TestRepeatsDoNotPileUp(t *testing.T) {
	t.Parallel()
	l := newLab(t, 2, 1)
	start := func(i int) *node {
		c := l.config(i)
		c.Deadtime = 20 * time.Second
		return l.start(c)
	}
	a, b := start(1), start(2)
	whole(t, []*node{a, b}, "eth0")
	send(t, a, b, ccm.Control, []byte("first"))
	l.block(2, "10.99.0.1")
	for range 10 {
		a.Repeat("node2", pattern(5000, 1))
		a.Repeat("node2", pattern(5000, 2))
	}
	a.Message("node2", ccm.Control, []byte("last"))
	queued := make(chan struct{})
	a.do(func() { close(queued) })
	<-queued
	l.unblock(2)
	eventually(t, "the last message", func() bool {
		return slices.ContainsFunc(b.messages("node1"), func(m []byte) bool { return string(m) == "last" })
	})
	if n := len(b.messages("node1")); n != 4 {
		t.Fatalf("%d messages arrived, want 4", n)
	}
	eventually(t, "a repeat of what has arrived", func() bool {
		a.Repeat("node2", pattern(5000, 1))
		return len(b.messages("node1")) > 4
	})
}
