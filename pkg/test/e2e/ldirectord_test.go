package e2e

import (
	"strings"
	"testing"
)

// TestLdirectordInHaresources has the address and the checks on one line, as a set-up of
// Heartbeat 1 has them: the checks are where the address is.
func TestLdirectordInHaresources(t *testing.T) {
	t.Parallel()
	c := newCluster(t, "litsha21", "litsha22")
	conf := strings.NewReplacer("node litsha23\n", "", "ucast eth1 192.168.68.203\n", "", "crm yes", "crm no\nauto_failback off").Replace(hacf)
	for _, name := range c.members() {
		// The node's link to the host's init scripts: Debian's ldirectord would go before the built-in agent.
		c.ok(name, "rm", "-f", "/etc/init.d")
		c.write(name, "/etc/ha.d/ha.cf", conf, 0o600)
		c.write(name, "/etc/ha.d/haresources", "litsha21 192.168.71.205/24/eth0 ldirectord::ldirectord.cf\n", 0o644)
		c.write(name, "/etc/ha.d/ldirectord.cf", "virtual = 192.168.71.205:80\n\treal = 192.168.71.1:80 masq\n\tchecktype = ping\n", 0o644)
	}
	c.start()
	c.owned(floating, "litsha21")
	c.says("litsha21", []string{"ldirectord", "status"}, "192.168.71.1:80  up")
	if r := c.run("litsha22", "ldirectord", "status"); r.code != 3 {
		t.Errorf("it runs where the address is not: %v", r)
	}
	c.ok("litsha21", "hb_standby")
	c.owned(floating, "litsha22")
	c.says("litsha22", []string{"ldirectord", "status"}, "192.168.71.1:80  up")
	c.until("no checks on litsha21", func() (bool, string) {
		r := c.run("litsha21", "ldirectord", "status")
		return r.code == 3, r.String()
	})
}
