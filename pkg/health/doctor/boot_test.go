package doctor

import (
	"testing"

	"github.com/quorate/quorate/pkg/finding"
)

func TestDisabledAtBoot(t *testing.T) {
	yes, no := true, false
	for i, c := range []struct {
		a, b *bool
		want string
	}{{&yes, &yes, ""}, {&no, &no, ""}, {&yes, nil, ""}, {&yes, &no, "disabled-at-boot b"}} {
		var fs finding.List
		Merge(&fs, []*Inspection{{Node: "a", AtBoot: c.a}, {Node: "b", AtBoot: c.b}})
		got := ""
		for _, f := range fs {
			got += f.Code + " " + f.Subject
		}
		if got != c.want {
			t.Errorf("case %d: %q, want %q", i, got, c.want)
		}
	}
}
