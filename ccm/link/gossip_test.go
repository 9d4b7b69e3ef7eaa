package link

import (
	"fmt"
	"testing"
	"time"
)

// Gossip carries metadata, sees deaths, tells a cut cable from a death, and comes
// together again after any time.
func TestGossip(t *testing.T) {
	t.Parallel()
	l := newLab(t, 3, 1)
	var nodes []*node
	for i := 1; i <= 3; i++ {
		c := l.config(i)
		c.NoGossip, c.probeInterval = false, time.Second
		c.Meta = map[string]string{"version": fmt.Sprint("1.", i)}
		nodes = append(nodes, l.start(c))
	}
	agree := func() {
		t.Helper()
		for _, a := range nodes {
			for i := 1; i <= 3; i++ {
				eventually(t, fmt.Sprintf("%s on node%d", a.cfg.Self, i), func() bool {
					return a.Witness(name(i)) == OpinionAlive && a.Meta(name(i))["version"] == fmt.Sprint("1.", i)
				})
			}
		}
	}
	agree()
	if w := nodes[0].Witness("node9"); w != OpinionUnknown {
		t.Fatal(w)
	}

	// Cut only the way between node1 and node2: node3 vouches for both.
	l.block(1, "10.99.0.2")
	eventually(t, "link dead", func() bool { return nodes[0].state("node2") == "dead" })
	// A pause of the whole machine fails a probe too, so a suspicion only restarts the count.
	since := time.Now()
	eventually(t, "gossip of node1 takes node2, which node3 hears, for alive for 3 s in a row", func() bool {
		if nodes[0].Witness("node2") != OpinionAlive {
			since = time.Now()
		}
		return time.Since(since) >= 3*time.Second
	})
	l.unblock(1)

	// Cut node3 off for longer than memberlist remembers.
	l.cut(3, 0)
	suspected := false
	eventually(t, "node3 dead", func() bool {
		suspected = suspected || nodes[0].Witness("node3") == OpinionSuspect
		return nodes[0].Witness("node3") == OpinionDead && nodes[2].Witness("node1") == OpinionDead && nodes[2].Witness("node2") == OpinionDead
	})
	if !suspected {
		t.Error("node3 died without being suspected first")
	}
	l.mend(3, 0)
	agree()
}
