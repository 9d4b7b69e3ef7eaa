package setup

import (
	"strings"
	"testing"
)

// A node joins with the same ha.cf as the node that made the token, whichever version that runs.
func TestTokenKeepsTheLogStyle(t *testing.T) {
	for _, older := range []bool{false, true} {
		p, err := NewPlan([]string{"a=192.0.2.1", "b=192.0.2.2"}, "eth0")
		if err != nil {
			t.Fatal(err)
		}
		p.longLog = older
		joined, err := ParseToken(p.Token())
		if err != nil {
			t.Fatal(err)
		}
		if text := joined.HACF(); text != p.HACF() || strings.Contains(text, "logstyle=brief") == older {
			t.Errorf("older=%v:\n%s", older, text)
		}
	}
}
