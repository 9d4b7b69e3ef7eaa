package e2e

import (
	"strings"
	"testing"
)

// With "crm no" the survivor takes over the lines of the nodes that are gone.
func TestRecoverWithHaresources(t *testing.T) {
	t.Parallel()
	a, b, d := directors[0], directors[1], directors[2]
	c := newCluster(t)
	for _, name := range directors {
		c.write(name, "/etc/ha.d/ha.cf", strings.Replace(trioHacf, "crm yes", "auto_failback on", 1), 0o600)
		c.write(name, "/etc/ha.d/haresources", b+" "+floating.String()+"\n", 0o644)
	}
	c.form()
	c.owned(floating, b)
	c.powerCycle(b, d)
	for _, name := range []string{b, d} {
		c.becomes(a, 1, "dead\n", "cl_status", "nodestatus", name)
	}
	c.ok(a, "quorate", "recover", b, d)
	c.owned(floating, a)
	c.says(a, []string{"crm_mon", "-1"}, "1 node configured")
}
