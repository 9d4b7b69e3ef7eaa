package daemon

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/config/haresources"
	"github.com/quorate/quorate/pkg/node/v1"
)

func TestReloadRenamesNoLine(t *testing.T) {
	plan := func(text string) *v1.Plan {
		groups, _, err := haresources.Parse(strings.NewReader(text), "haresources")
		if err != nil {
			t.Fatal(err)
		}
		return v1.NewPlan(groups, &hacf.Config{}, nil)
	}
	const a, b = "n1 IPv6addr::fd00::1:10 web\n", "n2 IPv6addr::fd00:1::10 db\n"
	for _, c := range []struct {
		from, to string
		refusals int
	}{
		{a + b, b, 1},
		{a + b, b + a, 2},
		{b, a + b, 1},
		{a, a + b, 0},
		{a + b, a, 0},
		{"n1 web\n", "n2 web db\n", 0},
		{"n1 10.0.0.1 web\n", "n1 10.0.0.1\n", 0},
		{"n1 10.0.0.1 svc::a\n", "n1 10.0.0.1 svc::a svc::b\n", 0},
		{"n1 10.0.0.1 svc::a svc::b\n", "n1 10.0.0.1 svc::b\n", 0},
		{"n1 svc::a svc::b svc::c\n", "n1 svc::a svc::b\n", 0},
		{"n1 10.0.0.1 web\nn2 10.0.0.2 web\n", "n2 10.0.0.2 web\n", 0},
	} {
		if got := renamedLines(plan(c.from), plan(c.to), "haresources"); len(got) != c.refusals {
			t.Errorf("from %q to %q: %v, want %d refusals", c.from, c.to, got, c.refusals)
		}
	}
}
