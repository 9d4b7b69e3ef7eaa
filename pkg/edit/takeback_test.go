package edit

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/agentmeta"
)

// TestTakeBack: taking a change back leaves what the other changes would have made without it.
func TestTakeBack(t *testing.T) {
	start, err := cib.Parse([]byte(configuration), "test")
	if err != nil {
		t.Fatal(err)
	}
	catalog := &agentmeta.Catalog{OCFRoot: t.TempDir()}
	after := func(root *cib.Element, requests ...Request) *cib.Element {
		for _, r := range requests {
			c, err := r.Change(t.Context(), root, catalog, time.Now())
			if err != nil {
				t.Fatal(err)
			}
			root = c.Want
		}
		return root
	}
	add := func(id, group string) Request {
		return Request{Do: Add, Resource: id, Definition: Definition{Agent: "Dummy", Group: group}}
	}
	param := func(id, name, value string) Request {
		return Request{Do: Set, Resource: id, Definition: Definition{Params: []Pair{{name, value}}}}
	}
	start = after(start, add("x", "g"), add("y", "g"), param("x", "state", "/1"))
	for name, c := range map[string]struct {
		change  Request
		later   []Request
		without []Request // what remains of the later changes, if not all
		refused bool
	}{
		"the last change":           {change: param("x", "state", "/2")},
		"a standby":                 {change: Request{Do: Standby, Node: "a"}, later: []Request{{Do: Standby, Node: "b"}}},
		"a parameter beside others": {change: param("x", "state", "/2"), later: []Request{param("x", "fake", "1"), add("z", "")}},
		"the first of a set":        {change: param("y", "state", "/2"), later: []Request{param("y", "fake", "1")}},
		"a member keeps its place":  {change: Request{Do: Remove, Resource: "x"}, later: []Request{add("z", "g")}},
		"a resource changed since":  {change: add("z", ""), later: []Request{{Do: Stop, Resource: "z"}}, without: []Request{}},
		"already taken back":        {change: param("x", "state", "/2"), later: []Request{param("x", "state", "/1")}},
		"the same value again":      {change: param("x", "state", "/2"), later: []Request{param("x", "state", "/3")}, refused: true},
		"of a removed resource":     {change: param("x", "state", "/2"), later: []Request{{Do: Remove, Resource: "x"}}, refused: true},
		"a group that has grown":    {change: add("z", "h"), later: []Request{add("w", "h")}, refused: true},
		"a name in use again":       {change: Request{Do: Remove, Resource: "x"}, later: []Request{add("x", "g")}, refused: true},
	} {
		changed := after(start, c.change)
		got, err := TakeBack(after(changed, c.later...), start, changed, time.Now())
		if c.refused != errors.Is(err, ErrInvalid) || !c.refused && err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if err != nil {
			continue
		}
		if c.without == nil {
			c.without = c.later
		}
		if want := after(start, c.without...); !cib.Equal(got.Want, want) {
			t.Errorf("%s: %v", name, cib.Diff(want, got.Want))
		}
	}

	// A resource that has only moved into a group must not lose its later settings.
	x, _ := Find(start, "x")
	alone := &Change{Want: start}
	alone.replace(x, nil)
	if err := alone.appendTo("resources", x); err != nil {
		t.Fatal(err)
	}
	if _, err := TakeBack(after(start, param("x", "fake", "1")), alone.Want, start, time.Now()); err == nil || !strings.Contains(err.Error(), "x has been changed again") {
		t.Errorf("out of its group: %v", err)
	}
}
