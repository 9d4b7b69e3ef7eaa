package agree

import (
	"slices"
	"testing"
)

func (s *sim) refuse(old string, by ...string) {
	for _, name := range by {
		n := s.node(name)
		n.m.RefuseOutdated(n.local(), Member{old, s.node(old).inc})
		n.pump()
	}
	s.run(s.now + 3000*msec)
}

func TestMajorityGoesOnWithoutAnOutdatedNode(t *testing.T) {
	s := directed(t, 3, 0)
	s.refuse("c", "a", "b")
	a, c := s.node("a").m, s.node("c")
	if !a.view.Quorum || !slices.Equal(a.view.Lost, []string{"c"}) || !a.Peers()[1].Outdated || c.m.Lease().Valid {
		t.Fatalf("a has the view %+v, c the lease %+v\n%s", a.view, c.m.Lease(), s.story(t))
	}
	c.boot(false) // upgraded
	if s.run(s.now + 3000*msec); len(a.view.Members) != 3 || a.Peers()[1].Outdated {
		t.Errorf("the next daemon of c is not admitted\n%s", s.story(t))
	}
}

// The old half of a pair has quorum by itself, so the new half must not.
func TestHalfOfAPairYieldsToAnOutdatedNode(t *testing.T) {
	s := newSim(1, 2, 0, false)
	s.manual, s.halves = true, true
	var err error
	if s.quorum, err = NewQuorum("majority", "twonodes"); err != nil {
		t.Fatal(err)
	}
	s.start().run(s.now + 1000*msec)
	s.refuse("b", "a")
	a := s.node("a").m
	if a.view.Quorum || a.view.Cause != CauseOlderVersion || a.Lease().Valid {
		t.Fatalf("a has the view %+v and the lease %+v\n%s", a.view, a.Lease(), s.story(t))
	}
	s.node("b").up = false
	if s.run(s.now + 3000*msec); !a.view.Quorum {
		t.Errorf("without b, a has the view %+v\n%s", a.view, s.story(t))
	}
}

// The first release is known by its heartbeats. It may keep resources without a lease and not say so.
func TestFirstReleaseIsNotCertifiedWhileItRuns(t *testing.T) {
	s := directed(t, 3, 0)
	s.hook = func(from, _ *simNode, msg Message) (int64, bool) {
		if b, ok := msg.(*Beat); ok && from.name == "c" {
			b.Seed, b.Mask = 0, 0
		}
		return 0, false
	}
	s.node("c").boot(false)
	s.run(s.now + 3000*msec)
	view := s.node("a").m.view
	if !view.Quorum || !slices.Equal(view.Lost, []string{"c"}) {
		t.Fatalf("a has the view %+v\n%s", view, s.story(t))
	}
	certified := false
	s.listen = func(_ *simNode, e Event) {
		if check, ok := e.(CheckEvent); ok && check.Err == nil {
			certified = true
		}
	}
	dc := s.node(view.DC)
	dc.m.Certify(dc.local(), 1<<40, view.Ballot)
	dc.pump()
	if s.run(s.now + 3000*msec); certified {
		t.Fatalf("c is certified while it runs\n%s", s.story(t))
	}
	s.node("c").up = false
	if s.run(s.now + 3000*msec); !certified {
		t.Errorf("c is not certified after its end\n%s", s.story(t))
	}
}
