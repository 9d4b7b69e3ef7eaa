package setup

import (
	"strings"
	"testing"
)

// A node joins with the same ha.cf as the node that made the token, whichever version that runs.
func TestTokenKeepsTheLogStyleAndTimers(t *testing.T) {
	for _, older := range []bool{false, true} {
		p, err := NewPlan([]string{"a=192.0.2.1", "b=192.0.2.2"}, "eth0")
		if err != nil {
			t.Fatal(err)
		}
		if older {
			p.longLog, p.quick = true, 0
		}
		joined, err := ParseToken(p.Token())
		if err != nil {
			t.Fatal(err)
		}
		if text := joined.HACF(); text != p.HACF() || strings.Contains(text, "logstyle=brief") == older || strings.Contains(text, "address_deadtime\t1250ms\n") == older {
			t.Errorf("older=%v:\n%s", older, text)
		}
	}
}
