package v1

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/config/hacf"
)

func TestStopOfAScriptThatAnotherLineRuns(t *testing.T) {
	p := plan(t, "a 10.0.0.1 web::x\na 10.0.0.2 web::x\n", hacf.FailbackOn, false)
	stays, second := p.Lines[0].Members[1], p.Lines[1].Members[1]
	for _, c := range []struct {
		name, resource, arg string
		startRC             int
		reprobed            bool
	}{
		{"removed line", "web_gone", "x", lrmcore.OK, true},
		{"other argument", "web_gone", "y", lrmcore.OK, false},
		{"failed start", second, "x", lrmcore.ErrGeneric, true},
		{"restart", second, "x", lrmcore.OK, false},
	} {
		n := newNode(t, p, false)
		n.view("a")
		n.runs("start " + stays)
		op := lrmcore.Op{Resource: c.resource, Type: "web", Name: "start", Params: map[string]string{"1": c.arg}}
		n.Result(n.now, &lrmcore.Result{Op: op, RC: c.startRC})
		op.Name = "stop"
		n.Result(n.now, &lrmcore.Result{Op: op})
		if got := slices.Contains(n.Effects(), Effect(Reprobe{stays})); got != c.reprobed {
			t.Errorf("%s: probed again: %t", c.name, got)
		}
	}
}
