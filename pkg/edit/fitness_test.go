package edit

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health"
)

func TestPreviewsKnowUnfitNodes(t *testing.T) {
	s := newSite(t)
	s.do(Add, "x", Definition{})
	s.do(Add, "y", Definition{With: []string{"x"}})
	for _, c := range []struct {
		name                 string
		request              Request
		unfit                string
		cause                finding.Cause
		objections, warnings int
	}{
		{"a move", Request{Do: Move, Resource: "x", Node: "b"}, "b", finding.ProgramMissing, 1, 0},
		{"a preference", Request{Do: Set, Resource: "x", Definition: Definition{Avoid: []string{"a"}}}, "b", finding.ProgramMissing, 1, 0},
		{"standby", Request{Do: Standby, Node: "a"}, "b", finding.ProgramMissing, 0, 1},
		{"away from the unfit node", Request{Do: Move, Resource: "x", Node: "b"}, "a", finding.ProgramMissing, 0, 0},
		{"a fault of promotions", Request{Do: Move, Resource: "x", Node: "b"}, "b", finding.NotReplicating, 0, 0},
		{"new parameters", Request{Do: Set, Resource: "y", Definition: Definition{Params: []Pair{{"state", "/run/y"}}}}, "a", finding.ProgramMissing, 0, 0},
	} {
		p := s.propose(c.request, "a", "")
		planned, err := p.ownArrivals()
		p.judge(misfits(planned, &health.Report{Obstacles: map[string][]finding.Obstacle{c.unfit: {{Resource: "y", Cause: c.cause, Text: "broken"}}}}))
		if err != nil || len(p.Objections) != c.objections || len(p.Warnings) != c.warnings {
			t.Errorf("%s: objections %q, warnings %q, %v", c.name, p.Objections, p.Warnings, err)
		}
	}
}

func (s *site) propose(r Request, owner, attributes string) *Proposal {
	s.Helper()
	c, err := r.Change(s.Context(), s.status(owner, attributes), s.catalog, time.Now())
	if err != nil {
		s.Fatal(err)
	}
	p, err := Propose(s.Context(), c, s.catalog, false)
	if err != nil {
		s.Fatal(err)
	}
	return p
}

// A node that returns gets its resource back only once it has passed its check, which no first plan shows.
func TestLaterMovesAreConsequences(t *testing.T) {
	s := newSite(t)
	s.do(Add, "x", Definition{Checks: []string{"http"}, Prefer: []string{"b=INFINITY"}})
	s.do(Standby, "", Definition{})
	p := s.propose(Request{Do: Online, Node: "b"}, "a", "a:check-http-80=ok")
	before, err := pengine.Deferred(p.Live, time.Now(), pengine.Options{LocalOnly: true})
	if err != nil || p.Concerned(before)["x"] {
		t.Fatal(p.Concerned(before), err)
	}
	s.root = p.Want
	for epoch, want := range map[int]bool{2: true, 3: false} {
		root := s.status("a", "a:check-http-80=ok b:check-http-80=ok").WithAttr("epoch", fmt.Sprint(epoch))
		now, err := pengine.Schedule(root, time.Now(), pengine.Options{LocalOnly: true})
		if got := p.Consequences(root, before, now); err != nil || got["x"] != want {
			t.Errorf("configuration %d: %v, %v", epoch, got, err)
		}
	}
}
