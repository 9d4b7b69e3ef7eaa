package agree

import (
	"encoding/json"
	"slices"
	"testing"
)

// storesApp is a state that consists of the history of stores.
type storesApp map[string][]string

func (a storesApp) Snapshot() []byte {
	b, _ := json.Marshal(a) // only strings
	return b
}

func (a storesApp) Restore(b []byte) error {
	clear(a)
	return json.Unmarshal(b, &a)
}

func (storesApp) Apply(uint64, []byte) error { return nil }
func (storesApp) Digest() string             { return "" }

func (a storesApp) RecordStore(node, store string) {
	a[node] = append(slices.DeleteFunc(a[node], func(old string) bool { return old == store || old == "" }), store)
}

func (a storesApp) RetiredStores(node string) []string { return a[node][:max(0, len(a[node])-1)] }

// segment is a network without loss on which several machines may have one name.
type segment struct {
	t        *testing.T
	s        *sim // for its clock, timers and disks
	names    []string
	quorum   Quorum
	machines []*simNode
	apart    []*simNode // hear only each other
	unicast  bool       // machines with one name do not hear each other
}

func newSegment(t *testing.T, names ...string) *segment {
	quorum, err := NewQuorum("majority", "twonodes")
	if err != nil {
		t.Fatal(err)
	}
	g := &segment{t: t, s: newSim(1, 0, 0, false), names: names, quorum: quorum}
	for _, name := range names {
		g.add(name)
	}
	g.boot(g.machines...)
	return g
}

// add returns an empty machine that is off.
func (g *segment) add(name string) *simNode {
	x := &simNode{s: g.s, name: name, disk: g.s.newDisk()}
	g.machines = append(g.machines, x)
	return x
}

func (g *segment) copyOf(original *simNode) *simNode {
	x := g.add(original.name)
	x.disk, x.st = original.disk, original.st
	return x
}

// boot starts machines anew and lets the cluster settle.
func (g *segment) boot(machines ...*simNode) {
	for _, x := range machines {
		g.s.nextInc++
		x.up, x.inc = true, g.s.nextInc
		var err error
		x.m, err = New(Config{Self: x.name, Nodes: g.names, Incarnation: x.inc, Machine: uint32(x.inc), Disk: x.disk, Quorum: g.quorum, Timing: g.s.t}, x.st, storesApp{}, g.s.now)
		if err != nil {
			g.t.Fatal(err)
		}
	}
	g.settle()
}

func (g *segment) stop(x *simNode) {
	x.m.Leave(g.s.now, true)
	g.settle()
	x.up = false
}

func (g *segment) settle() {
	for range 3000 {
		g.s.now += msec
		for _, x := range g.machines {
			if x.up {
				x.m.Tick(g.s.now)
				ready, _ := x.m.Ready()
				x.store(ready.Write)
				g.deliver(x, ready.Messages)
			}
		}
	}
}

func (g *segment) deliver(from *simNode, messages []Envelope) {
	for _, e := range messages {
		for _, to := range g.machines {
			broadcast, own := e.To == "" && to != from && (!g.unicast || to.name != from.name), e.To == from.name
			if to.up && slices.Contains(g.apart, from) == slices.Contains(g.apart, to) && (broadcast || e.To == to.name && own == (to == from)) {
				to.m.Step(g.s.now, Input{From: from.name, Incarnation: from.inc, At: g.s.now, Msg: e.Msg})
			}
		}
	}
}

// onlyQuorate checks which of the running machines have quorum.
func (g *segment) onlyQuorate(machines ...*simNode) {
	g.t.Helper()
	for _, x := range g.machines {
		if x.up && x.m.view.Quorum != slices.Contains(machines, x) {
			g.t.Fatalf("%s with %s: quorum is %t: %s", x.name, x.disk, x.m.view.Quorum, x.m.view.Reason)
		}
	}
}

// replaced returns a segment in which another machine has taken over from b.
func replaced(t *testing.T, names ...string) (g *segment, others []*simNode, old, replacement *simNode) {
	g = newSegment(t, names...)
	old, others = g.machines[1], slices.Delete(slices.Clone(g.machines), 1, 2)
	g.stop(old)
	replacement = g.add(old.name)
	g.boot(replacement)
	g.onlyQuorate(append(others, replacement)...)
	return g, slices.Clip(others), old, replacement
}

func eachSize(t *testing.T, test func(t *testing.T, names []string)) {
	t.Run("pair", func(t *testing.T) { test(t, []string{"a", "b"}) })
	t.Run("three", func(t *testing.T) { test(t, []string{"a", "b", "c"}) })
}

func TestReplacedMachineStaysOut(t *testing.T) {
	eachSize(t, func(t *testing.T, names []string) {
		g, others, old, replacement := replaced(t, names...)
		g.stop(replacement)
		g.boot(others...)
		g.boot(old)
		g.onlyQuorate(others...)
		if old.m.view.Cause != CauseNameInUse {
			t.Errorf("the cause is %q", old.m.view.Cause)
		}
		g.boot(replacement)
		g.onlyQuorate(append(others, replacement)...)

		for _, x := range append(others, replacement) {
			x.up = false
		}
		g.boot(old)
		g.onlyQuorate()
		if old.m.Recover(g.s.now, slices.Delete(slices.Clone(names), 1, 2), true) == nil {
			t.Error("the replaced machine may recover the cluster")
		}

		old.disk, old.st = g.s.newDisk(), Stored{}
		g.boot(append(others, old)...)
		g.onlyQuorate(append(others, old)...)
	})
}

func TestReplacementAloneRetiresItsPredecessor(t *testing.T) {
	g, others, old, replacement := replaced(t, "a", "b")
	others[0].up = false
	g.boot(old)
	g.onlyQuorate(replacement)
	replacement.up = false
	g.boot(old)
	g.onlyQuorate()
}

func TestRemovedNodeReturnsWithItsStore(t *testing.T) {
	g := newSegment(t, "a", "b", "c")
	a, b, c := g.machines[0], g.machines[1], g.machines[2]
	readd := func() {
		for _, remove := range []bool{true, false} {
			a.m.ChangeVoter(g.s.now, 1, "", VoterChange{Name: "c", Remove: remove, Weight: DefaultWeight})
			g.settle()
			if _, votes := a.m.voters()["c"]; votes == remove {
				t.Fatalf("the voters are %v", a.m.voters())
			}
		}
	}
	g.stop(c)
	readd()
	g.boot(c)
	g.onlyQuorate(a, b, c)

	g.stop(c)
	readd()
	other := g.add("c")
	g.boot(other)
	g.stop(other)
	g.boot(c)
	g.onlyQuorate(a, b)
}

func TestSecondMachineWaitsOutReboots(t *testing.T) {
	kinds := map[string]func(*segment, *simNode) *simNode{
		"copy":  (*segment).copyOf,
		"empty": func(g *segment, x *simNode) *simNode { return g.add(x.name) },
	}
	for kind, twinOf := range kinds {
		t.Run(kind, func(t *testing.T) {
			eachSize(t, func(t *testing.T, names []string) {
				g := newSegment(t, names...)
				members, original := slices.Clone(g.machines), g.machines[1]
				others := slices.Clip(slices.Delete(slices.Clone(members), 1, 2))
				twin := twinOf(g, original)
				g.boot(twin)
				for range 2 {
					g.stop(original)
					g.onlyQuorate(others...)
					g.boot(original)
					g.onlyQuorate(members...)
				}
				g.stop(original)
				g.boot(twin)
				g.onlyQuorate(append(others, twin)...)
			})
		})
	}
}

func TestCopyOfLoneHalfTakesNoQuorum(t *testing.T) {
	g := newSegment(t, "a", "b")
	a, b := g.machines[0], g.machines[1]
	g.stop(a)
	g.boot(g.copyOf(b))
	g.onlyQuorate(b)
	g.boot(b)
	g.onlyQuorate(b)
}

func TestRefusedCopyGivesNoQuorum(t *testing.T) {
	g := newSegment(t, "a", "b", "c")
	a, b, c := g.machines[0], g.machines[1], g.machines[2]
	twin := g.copyOf(b)
	g.boot(twin)
	g.apart = []*simNode{twin, c}
	g.boot(c)
	g.onlyQuorate(a, b)
	g.apart = nil
	g.settle()
	g.onlyQuorate(a, b, c)
}

func TestOriginalDisplacesUnadmittedReplacement(t *testing.T) {
	for _, hearEachOther := range []bool{true, false} {
		g := newSegment(t, "a", "b", "c")
		a, b, c := g.machines[0], g.machines[1], g.machines[2]
		g.stop(b)
		c.up, g.unicast = false, !hearEachOther
		g.boot(g.add("b"))
		g.boot(b, c)
		g.onlyQuorate(a, b, c)
	}
}
