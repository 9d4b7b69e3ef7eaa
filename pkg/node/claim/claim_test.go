package claim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// network is a service network with one address.
type network struct {
	now   time.Time
	nodes []*machine
	// cache is the node that clients send to.
	cache *machine
	lost  func() bool
}

type machine struct {
	Holder
	Self
	// has tells that its kernel has the address, which follows Holds one tick later.
	has, deaf bool
	// onlySends is a port that receives nothing.
	onlySends bool
}

func newNetwork(n int) *network {
	w := &network{now: time.Unix(1000, 0), lost: func() bool { return false }}
	for i := range n {
		m := &machine{Holder: Holder{Timing: TimingOf(3 * time.Second)}, Self: Self{Place: i, Nodes: n, Fit: true}}
		m.Begin(w.now, false)
		w.nodes = append(w.nodes, m)
	}
	return w
}

func (w *network) give(i int) {
	w.nodes[i].Begin(w.now, true)
	w.nodes[i].has, w.cache = true, w.nodes[i]
}

func (w *network) broadcast(from *machine, c *Claim, asks bool) {
	if from.deaf {
		return
	}
	if c != nil && c.Kind == Announcement {
		w.cache = from
	}
	for _, m := range w.nodes {
		if m == from || m.deaf || m.onlySends || w.lost() {
			continue
		}
		if c != nil {
			m.Heard(w.now, m.Self, *c)
		}
		if asks && m.has && !from.onlySends && !w.lost() {
			from.Heard(w.now, from.Self, Claim{Kind: Answer})
		}
	}
}

// run lets time pass, and returns the owners in turn.
func (w *network) run(d time.Duration) (history []string) {
	for end := w.now.Add(d); w.now.Before(end); w.now = w.now.Add(5 * time.Millisecond) {
		sends := make([]Send, len(w.nodes))
		for i, m := range w.nodes {
			started := m.Holds() && !m.has
			m.has, sends[i] = m.Holds(), m.Tick(w.now, m.Self)
			sends[i].Announcement = sends[i].Announcement || started
		}
		owners := ""
		for i, m := range w.nodes {
			if sends[i].Probe {
				m.Probed()
				w.broadcast(m, nil, true)
			}
			if sends[i].Notice {
				w.broadcast(m, &Claim{Notice, m.Rank()}, true)
			}
			if sends[i].Announcement && m.has {
				w.broadcast(m, &Claim{Kind: Announcement}, false)
			}
			if m.has {
				owners += fmt.Sprint(i)
			}
		}
		history = append(history, owners)
	}
	return slices.Compact(history)
}

func TestOwners(t *testing.T) {
	for name, c := range map[string]struct {
		prepare func(w *network)
		want    []string
	}{
		"the owner keeps it":             {func(w *network) { w.give(2) }, []string{"2"}},
		"the first takes it":             {func(*network) {}, []string{"", "0"}},
		"the first fit one takes it":     {func(w *network) { w.nodes[0].Fit, w.nodes[1].Weak = false, true }, []string{"", "2"}},
		"a weak one is better than none": {func(w *network) { w.nodes[0].Fit, w.nodes[1].Weak, w.nodes[2].Fit = false, true, false }, []string{"", "1"}},
		"the order settles a tie":        {func(w *network) { w.give(1); w.give(2) }, []string{"12", "1"}},
		"quorum wins over the order":     {func(w *network) { w.give(2); w.give(0); w.nodes[2].Quorum = true }, []string{"02", "2"}},
		"an unfit owner gives it up":     {func(w *network) { w.give(0); w.nodes[0].Fit = false }, []string{"0", "", "1"}},
		"a weak owner is relieved":       {func(w *network) { w.give(0); w.nodes[0].Weak = true }, []string{"0", "01", "1"}},
		"but not by a weak one":          {func(w *network) { w.give(1); w.nodes[0].Weak, w.nodes[1].Weak, w.nodes[2].Weak = true, true, true }, []string{"1"}},
	} {
		w := newNetwork(3)
		c.prepare(w)
		if got := w.run(time.Minute); !slices.Equal(got, c.want) || !w.cache.has {
			t.Errorf("%s: owners %q, want %q; clients send to %d", name, got, c.want, w.cache.Place)
		}
	}
}

func TestOwnerWithQuorumTakesTheClientsBack(t *testing.T) {
	w := newNetwork(2)
	owner, gone := w.nodes[0], w.nodes[1]
	owner.Quorum, gone.Fit = true, false
	w.give(0)
	for range 2 {
		w.run(truce)
		for i := range 5 {
			w.broadcast(gone, &Claim{Kind: Announcement}, false)
			if w.run(200 * time.Millisecond); i == 0 && w.cache != owner {
				t.Fatal("the first announcement is not answered")
			}
		}
		if w.run(burst); w.cache != owner {
			t.Fatal("the clients stay with the node that has gone")
		}
	}
}

func TestTwoOwnersWithQuorumFallSilent(t *testing.T) {
	w := newNetwork(2)
	for i, m := range w.nodes {
		m.Quorum = true
		w.give(i)
	}
	w.broadcast(w.nodes[1], &Claim{Kind: Announcement}, false)
	w.run(truce)
	w.cache = nil
	if w.run(time.Minute); w.cache != nil {
		t.Error("they go on announcing")
	}
}

func TestClientsReturnWhenASecondOwnerGoes(t *testing.T) {
	for leaver := range 2 {
		w := newNetwork(2)
		for i, m := range w.nodes {
			m.Quorum = true
			w.give(i)
		}
		w.broadcast(w.nodes[1], &Claim{Kind: Announcement}, false)
		w.run(time.Minute)
		w.nodes[leaver].Begin(w.now, false)
		if w.run(2 * time.Second); w.cache != w.nodes[1-leaver] {
			t.Errorf("the clients stay with node %d, which has gone", leaver)
		}
	}
}

// A node whose port only sends takes the address, whatever its rank. Another serves the clients all the same.
func TestPortThatOnlySends(t *testing.T) {
	for _, c := range []struct{ owner, broken int }{{2, 0}, {0, 2}, {0, 0}} {
		w := newNetwork(3)
		w.give(c.owner)
		w.run(time.Second)
		w.nodes[c.broken].onlySends = true
		w.run(5 * time.Second)
		lost := 0
		for range 1000 {
			if w.run(20 * time.Millisecond); w.cache.onlySends || !w.cache.has {
				lost++
			}
		}
		w.nodes[c.broken].onlySends = false
		if got := w.run(5 * time.Second); lost > 60 || len(got[len(got)-1]) != 1 || !w.cache.has {
			t.Errorf("%+v: %d of 1000 requests lost; then owners %q", c, lost, got)
		}
	}
}

func TestPausedOwner(t *testing.T) {
	for others, want := range map[bool][]string{true: {"01", "1"}, false: {"0"}} {
		w := newNetwork(2)
		w.give(0)
		w.run(time.Second)
		paused := w.nodes[0]
		w.nodes = w.nodes[1:]
		w.nodes[0].Fit = others
		w.run(5 * time.Second)
		w.nodes = []*machine{paused, w.nodes[0]}
		if got := w.run(5 * time.Second); !slices.Equal(got, want) || !w.cache.has || paused.doubts {
			t.Errorf("with a fit candidate %v: owners %q, want %q", others, got, want)
		}
	}
}

func TestThirdCandidateWithinDeadtime(t *testing.T) {
	w := newNetwork(3)
	w.nodes[0].Fit, w.nodes[1].Fit = false, false
	const afterLease = time.Second
	if got := w.run(afterLease); got[len(got)-1] != "2" {
		t.Errorf("owners %q", got)
	}
}

func TestGivesWayToAMachineThatOnlyAnswers(t *testing.T) {
	h, s, now := Holder{Timing: TimingOf(time.Second)}, Self{Nodes: 3, Fit: true}, time.Unix(1000, 0)
	h.Begin(now, true)
	for i := range proof {
		if !h.Holds() || !h.Tick(now, s).Notice {
			t.Fatalf("no notice after %d answers", i)
		}
		h.Heard(now, s, Claim{Kind: Answer})
		h.Heard(now, s, Claim{Kind: Answer})
		now = now.Add(h.Period)
	}
	if h.Holds() {
		t.Error("it holds an address that another machine has")
	}
}

func TestUnsentProbesProveNothing(t *testing.T) {
	h, s := Holder{Timing: TimingOf(time.Second)}, Self{Nodes: 3, Fit: true}
	for now := time.Unix(1000, 0); now.Unix() < 1060; now = now.Add(h.Step) {
		if h.Tick(now, s); h.Holds() {
			t.Fatal("it took the address")
		}
	}
}

// After any faults a sound network has one owner, which the clients know.
func TestConverges(t *testing.T) {
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 1))
		w := newNetwork(2 + r.IntN(4))
		w.lost = func() bool { return r.IntN(4) == 0 }
		for range 6 {
			m := w.nodes[r.IntN(len(w.nodes))]
			m.deaf, m.Weak, m.Fit = r.IntN(2) == 0, r.IntN(3) == 0, r.IntN(4) > 0
			w.run(time.Duration(r.IntN(3000)) * time.Millisecond)
		}
		w.lost, w.nodes[0].Fit = func() bool { return false }, true
		for _, m := range w.nodes {
			m.deaf = false
		}
		w.run(5 * time.Second)
		if got := w.run(5 * time.Second); len(got) != 1 || len(got[0]) != 1 || w.cache == nil || !w.cache.has {
			t.Errorf("seed %d: owners %q; clients reach one: %v", seed, got, w.cache != nil && w.cache.has)
		}
	}
}
