package edit

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/config/plan"
)

const leader = "http:/primary port=8008"

func TestFollowStaysWhileTwoNodesPass(t *testing.T) {
	for _, group := range []string{"", "g"} {
		s := newSite(t)
		s.do(Add, "x", Definition{Follow: new(leader), Prefer: []string{"a=500"}, Group: group})
		s.do(Add, "y", Definition{With: []string{"x"}, Prefer: []string{"a"}})
		s.places("x", "", "b:follow-http-8008=ok", "b")
		s.places("x", "a", "a:follow-http-8008=failed b:follow-http-8008=ok", "b")
		s.places("x", "b", "a:follow-http-8008=ok b:follow-http-8008=ok", "b")
		s.places("x", "b", "a:follow-http-8008=failed b:follow-http-8008=failed", "")
	}
}

func TestFollowAndChecksAreSetApart(t *testing.T) {
	s := newSite(t)
	s.do(Add, "x", Definition{})
	s.do(Set, "x", Definition{Follow: new(leader), Checks: []string{leader + " interval=1s"}})
	s.has("check-http-8008-clone follow-http-8008-clone x x-needs-check-http-8008 x-needs-follow-http-8008")
	s.do(Set, "x", Definition{Checks: []string{""}})
	if got := fmt.Sprint(Checks(s.root, "x", false), Checks(s.root, "x", true), plan.Follows(s.root)); got != "[] [{follow-http-8008 "+leader+"}] [{x x-needs-follow-http-8008 follow-http-8008 "+leader+"}]" {
		t.Error(got)
	}
	for _, d := range []Definition{{Failback: new("1min")}, {Meta: []Pair{{stickiness, "1"}}}, {Follow: new("htp")}} {
		if _, err := s.change(Set, "x", d); !errors.Is(err, ErrInvalid) {
			t.Errorf("%+v: %v", d, err)
		}
	}
	if _, err := s.change(Add, "z", Definition{Clone: true, Follow: new(leader)}); !errors.Is(err, ErrInvalid) {
		t.Errorf("a clone: %v", err)
	}
	s.do(Set, "x", Definition{Follow: new("")})
	s.has("x")
	if x, _ := Find(s.root, "x"); len(Pairs(x, "meta_attributes")) > 0 {
		t.Errorf("left over: %v", Pairs(x, "meta_attributes"))
	}
}

func TestStandbyOfALeaderIsRefused(t *testing.T) {
	s := newSite(t)
	s.do(Add, "x", Definition{Follow: new(leader)})
	for owner, want := range map[string]string{"a": "", "b": "x follows its check to b"} {
		live := &site{t, s.status(owner, owner+":follow-http-8008=ok"), s.catalog}
		c, err := live.change(Standby, "", Definition{})
		if err == nil {
			_, err = Propose(t.Context(), c, s.catalog, false)
		}
		if got := strings.Join(c.Objections, ""); err != nil || !strings.HasPrefix(got, want) || (got == "") != (want == "") {
			t.Errorf("leader %s: %q, %v", owner, got, err)
		}
	}
}
