package agree

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// disaster is a simulated cluster with one resource and a writing client, whose
// invariants are checked throughout.
type disaster struct {
	*sim
	test *testing.T
}

func newDisaster(t *testing.T, seed int64, nodes int) disaster {
	d := disaster{newSim(seed, nodes, 0, false), t}
	d.quorum, _ = NewQuorum("majority", "twonodes")
	d.start()
	d.pass(1500)
	return d
}

func (d disaster) pass(ms int64) {
	d.test.Helper()
	d.at(ms*msec+1, func() {}) // time passes with all nodes down, too
	if d.run(d.now + ms*msec); d.viol != "" {
		d.test.Fatal(d.viol)
	}
}

func (d disaster) powerOff(names ...string) {
	for _, name := range names {
		n := d.node(name)
		n.up, n.running, n.inflight = false, false, false
		n.bootgen++
	}
}

func (d disaster) powerOn(names ...string) {
	for _, name := range names {
		d.node(name).boot(true)
	}
}

// recoverOnA declares nodes gone. What only they had is given up.
func (d disaster) recoverOnA(gone ...string) error {
	a := d.node("a")
	err := a.m.Recover(a.local(), gone, false)
	if err == nil {
		d.committed = slices.Clone(a.app.ids)
	}
	a.pump()
	return err
}

func (d disaster) lose(gone ...string) {
	d.test.Helper()
	d.powerOff(gone...)
	d.pass(1000)
	if err := d.recoverOnA(gone...); err != nil {
		d.test.Fatal(err)
	}
	d.pass(1000)
}

// only checks that exactly these nodes have quorum and a lease, in one view.
func (d disaster) only(names ...string) {
	d.test.Helper()
	for _, n := range d.nodes {
		want := slices.Contains(names, n.name)
		if v := n.m.view; n.up && (v.Quorum != want || n.m.leaseValid() != want || want && len(v.Members) != len(names)) {
			d.test.Fatalf("want a view of %v; %s has lease %v and %+v", names, n.name, n.m.leaseValid(), v)
		}
	}
}

func (d disaster) add(name string) {
	d.test.Helper()
	dc := d.node(d.node("a").m.view.DC)
	dc.m.ChangeVoter(dc.local(), 1, "", VoterChange{Name: name, Weight: DefaultWeight})
	dc.pump()
	d.pass(3000)
}

func TestRecoverIsRefused(t *testing.T) {
	d := newDisaster(t, 1, 5)
	refused := func(want string, gone ...string) {
		t.Helper()
		if err := d.recoverOnA(gone...); !errors.Is(err, ErrVoters) || !strings.Contains(err.Error(), want) {
			t.Fatalf("recover %v: %v; want %q", gone, err, want)
		}
	}
	d.powerOff("d", "e")
	d.pass(1000)
	refused("has quorum", "d", "e")
	d.cutBoth("a", "c", true)
	d.pass(1000)
	refused("c is still heard by b", "c", "d", "e")
	d.powerOff("c")
	d.pass(1000)
	refused("b is still heard", "b", "c", "d", "e")
	refused("neither running nor named as gone: e", "c", "d")
	refused("x is not a voter", "c", "d", "x")
	refused("a is this node", "a")
	d.powerOff("a", "b")
	d.powerOn("a")
	if err := d.recoverOnA("b", "c", "d", "e"); !errors.Is(err, ErrTooSoon) {
		t.Fatalf("right after the start: %v", err)
	}
}

// The nodes declared gone return, at once or one by one, and are added one by one
// while the rest of them still outnumber the cluster.
func TestGoneNodesAreKeptOutUntilAdded(t *testing.T) {
	for _, size := range [][2]int{{3, 1}, {5, 1}, {5, 2}, {7, 3}} {
		for seed := range int64(4) {
			t.Run(fmt.Sprint(size, seed), func(t *testing.T) {
				d := newDisaster(t, seed, size[0])
				all := strings.Split("abcdefg"[:size[0]], "")
				alive, gone := all[:size[1]], all[size[1]:]
				d.lose(gone...)
				d.only(alive...)
				for _, name := range gone {
					d.powerOn(name)
					d.pass(seed * 100)
				}
				d.pass(1000)
				d.only(alive...)

				// They remember, even when no survivor is there to tell them.
				d.powerOff(all...)
				d.powerOn(gone...)
				d.pass(1500)
				d.only()
				d.powerOn(alive...)
				d.pass(1000)
				for i, name := range gone {
					d.add(name)
					d.only(all[:len(alive)+i+1]...)
				}
			})
		}
	}
}

// The gone nodes form their old quorum while the survivor is down. When it returns,
// even if only one of them hears it, they stop before it starts anything, and
// their later views and changes do not replace its state.
func TestGoneNodesThatRanOnTheirOwnGiveWay(t *testing.T) {
	for seed := range int64(10) {
		d := newDisaster(t, seed, 3)
		d.lose("b", "c")
		d.powerOff("a")
		d.pass(100)
		recovered := d.committed
		d.committed = nil
		for range 5 {
			d.powerOff("b", "c")
			d.powerOn("b", "c")
			d.pass(1000)
		}
		d.only("b", "c")
		d.cutBoth("a", "c", seed%2 == 0)
		d.powerOn("a")
		d.pass(50)
		d.committed = recovered
		d.pass(1500)
		d.only("a")
		d.heal()
		d.add("b")
		d.add("c")
		d.only("a", "b", "c")
		if b := d.node("b"); !slices.Equal(b.app.ids[:len(recovered)], recovered) || len(b.conflicts) != 1 {
			t.Fatalf("seed %d: b holds %v and kept %d states aside; want %v first, and 1", seed, b.app.ids, len(b.conflicts), recovered)
		}
	}
}

func TestRecoverAdmitsReplacedDisks(t *testing.T) {
	d := newDisaster(t, 1, 3)
	d.powerOff("b", "c")
	for _, name := range []string{"b", "c"} {
		d.node(name).disk, d.node(name).st = d.newDisk(), Stored{}
	}
	d.pass(500)
	d.powerOn("b", "c")
	d.pass(2000)
	if d.node("a").m.view.Quorum {
		t.Fatal("two blank disks made a quorum")
	}
	d.lose()
	d.only("a", "b", "c")
}

func TestRemoveDespiteOtherLostNodes(t *testing.T) {
	d := newDisaster(t, 1, 5)
	d.powerOff("d", "e")
	d.pass(1000)
	dc := d.node(d.node("a").m.view.DC)
	for _, name := range []string{"d", "e"} {
		dc.m.ChangeVoter(dc.local(), 1, "", VoterChange{Name: name, Remove: true, DespiteLost: true})
	}
	dc.pump()
	d.pass(3000)
	if got := dc.m.voters().Sentence(); got != "a, b, c" {
		t.Fatalf("the voters are %s", got)
	}
}

func TestEmptyClusterDoesNotDisplaceASurvivor(t *testing.T) {
	for views := range 12 { // of the empty cluster: its ballot ends below, at or above the survivor's
		d := newDisaster(t, int64(views), 3)
		kept := slices.Clone(d.node("a").app.ids)
		d.powerOff("a", "b", "c")
		d.manual = true                        // no client writes to it
		d.committed, d.maxOpen = nil, Ballot{} // the invariants begin again, because no quorum of stores is left
		clear(d.views)
		clear(d.digests)
		for _, name := range []string{"b", "c"} {
			d.node(name).disk, d.node(name).st = d.newDisk(), Stored{}
		}
		d.powerOn("b", "c")
		d.pass(1500)
		for range views {
			d.powerOff("c")
			d.powerOn("c")
			d.pass(1000)
		}
		d.only("b", "c")
		d.powerOn("a")
		d.pass(3000)
		if v := d.node("a").m.view; v.Quorum || !strings.Contains(v.Reason, "quorate recover") {
			t.Fatalf("after %d views the survivor has %+v", views, v)
		}
		d.manual = false
		if err := d.recoverOnA(); err != nil {
			t.Fatalf("after %d views: %v", views, err)
		}
		d.pass(3000)
		d.only("a", "b", "c")
		for _, n := range d.nodes {
			if len(n.conflicts) > 0 {
				t.Errorf("after %d views %s reports a conflict", views, n.name)
			}
			if len(kept) == 0 || len(n.app.ids) < len(kept) || !slices.Equal(n.app.ids[:len(kept)], kept) {
				t.Errorf("after %d views %s has %v, want %v", views, n.name, n.app.ids, kept)
			}
		}
	}
}
