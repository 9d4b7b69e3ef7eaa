package events

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/health"
)

func TestSuccessors(t *testing.T) {
	var tracker Tracker
	was := new(summary)
	for _, step := range []struct {
		what                   string
		planned                bool
		vip, db, primary, want string
	}{
		{"the start", false, "a", "a b c", "a", ""},
		{"a switchover", true, "b", "a b c", "b", ""},
		{"a standby is lost", false, "b", "a b", "b", ""},
		{"it returns", true, "b", "a b c", "b", ""},
		{"the owner is lost", false, "a", "a c", "", "a"},
		{"the promotion follows", true, "a", "a c", "c", "c"},
		{"a start fails", false, "", "a c", "c", ""},
		{"it succeeds on the same node", true, "a", "a c", "c", ""},
		{"a move", true, "c", "a c", "c", ""},
	} {
		is := &summary{resources: []health.Resource{{ID: "vip", Nodes: strings.Fields(step.vip)}, {ID: "db", Nodes: strings.Fields(step.db), Promoted: strings.Fields(step.primary)}}}
		if got := strings.Join(tracker.successors(was, is, step.planned), " "); got != step.want {
			t.Errorf("%s: %q, want %q", step.what, got, step.want)
		}
		was = is
	}
}
