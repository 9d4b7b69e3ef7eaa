package agree

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// TestHalvesLoseNothingInSilence: whatever a pair without a witness acknowledges, alone or not, is in its state when
// both are together again, or in one that was kept.
func TestHalvesLoseNothingInSilence(t *testing.T) {
	twonodes, err := NewQuorum("majority", "twonodes")
	if err != nil {
		t.Fatal(err)
	}
	lo, hi := int64(0), int64(150*scale())
	if *seedFlag >= 0 {
		lo, hi = *seedFlag, *seedFlag+1
	}
	kept, needless := 0, 0
	for seed := lo; seed < hi; seed++ {
		r := rand.New(rand.NewPCG(uint64(seed), 0))
		s := newSim(seed, 2, 0, false)
		s.manual, s.quorum, s.halves = true, twonodes, true
		var story []string
		tell := func(format string, args ...any) {
			story = append(story, fmt.Sprintf("%7.1f ", float64(s.now)/1e6)+fmt.Sprintf(format, args...))
		}
		done := map[uint64]bool{}
		s.listen = func(n *simNode, e Event) {
			switch e := e.(type) {
			case ProposalEvent:
				if e.Err == nil && e.Token > 0 { // 0 is a change of voters
					done[e.Token] = true
				}
				tell("%s: change %d: %v", n.name, e.Token, e.Err)
			case OpenedEvent:
				tell("%s opens %v with %v after change %d", n.name, e.Ballot, e.Members, e.Seq)
			case NoteEvent:
				tell("%s: %s", n.name, e.Text)
			}
		}
		pass := func(most int64) { s.run(s.now + 1 + r.Int64N(most)*msec) }
		for _, x := range s.nodes {
			x.boot(true)
			if r.IntN(2) == 0 { // the other store is admitted later
				s.run(s.now + 600*msec)
			}
		}
		s.run(s.now + 100*msec)
		for id := uint64(1); id < 60; id++ {
			switch r.IntN(8 + int(seed%2)) {
			case 8:
				x := s.nodes[r.IntN(2)]
				tell("%s restarts", x.name)
				x.up = false
				x.bootgen++
				pass([]int64{10, 700}[r.IntN(2)])
				x.boot(true)
			case 0:
				tell("cut")
				s.cutBoth("a", "b", true)
			case 1:
				tell("heal")
				s.heal()
				pass([]int64{10, 700}[r.IntN(2)])
			default:
				x := s.nodes[r.IntN(2)]
				x.m.Propose(x.local(), id, fmt.Sprint("r", id), binary.BigEndian.AppendUint64(nil, id))
				x.pump()
			}
			pass([]int64{5, 60, 500}[r.IntN(3)])
		}
		tell("heal")
		s.heal()
		s.run(s.now + 3000*msec)
		a, b := s.nodes[0], s.nodes[1]
		if s.viol != "" || !slices.Equal(a.app.ids, b.app.ids) {
			t.Fatalf("seed %d: %s; a has %v, b %v", seed, s.viol, a.app.ids, b.app.ids)
		}
		have := slices.Clone(a.app.ids)
		for _, x := range s.nodes {
			for _, c := range x.conflicts {
				old := &logApp{}
				if err := old.Restore(c.App); err != nil {
					t.Fatal(err)
				}
				have = append(have, old.ids...)
				kept++
				if !slices.ContainsFunc(old.ids, func(id uint64) bool { return !slices.Contains(a.app.ids, id) }) {
					needless++
				}
			}
		}
		for id := range done {
			if !slices.Contains(have, id) {
				for _, l := range story {
					t.Log(l)
				}
				t.Fatalf("seed %d: change %d was acknowledged and is nowhere\nreplay: go test ./ccm/agree -run %s -seed %d", seed, id, t.Name(), seed)
			}
		}
	}
	if t.Logf("%d states were kept, %d of them needlessly", kept, needless); kept == 0 && *seedFlag < 0 {
		t.Error("the halves never went apart")
	}
}

// While the votes of a former pair still count, the status names that, and not the plug-in.
func TestExclusionWhileAPairGrows(t *testing.T) {
	d := newDisaster(t, 1, 2)
	d.halves = true
	a := d.node("a")
	a.m.ChangeVoter(a.local(), 0, "", VoterChange{Name: "c", Weight: 100})
	a.pump()
	d.pass(20)
	if got := a.m.Exclusion(); !strings.Contains(got, "not settled") {
		t.Errorf("just after the change: %s", got)
	}
	d.pass(3000)
	if got := a.m.Exclusion(); got != Guaranteed {
		t.Errorf("when it is settled: %s", got)
	}
}
