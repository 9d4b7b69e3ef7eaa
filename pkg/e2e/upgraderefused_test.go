package e2e

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/internal/released"
)

// Half of a pair that skips 0.3.0 leaves the resources to its peer, until that is stopped.
func TestUpgradeFromAnOutdatedRelease(t *testing.T) {
	t.Parallel()
	const way = "upgrade the cluster through 0.3.0"
	c := newCluster(t, holder, bystander)
	c.names = []string{holder, bystander}
	for _, name := range c.names {
		c.write(name, "/etc/ha.d/ha.cf", "node litsha21 litsha22\nbcast eth1\ninitdead 4\ncrm yes\n"+rackedTimers, 0o600)
		c.installBinary(name, programOf(t, released.Refused))
	}
	c.startUpgradable(c.names...)
	c.formed(c.names...)
	c.ok(holder, upgradable, "crm_attribute", "-n", "stonith-enabled", "-v", "false")
	c.ok(holder, upgradable, "cibadmin", "-C", "-o", "resources", "-X", guarded)
	c.installBinary(bystander, program(t)["/lab/bin/quorate"])
	if r := c.run(bystander, upgradable, "restart"); r.code == 0 || !strings.Contains(r.String(), way) {
		t.Fatalf("the restart in place is not refused: %v", r)
	}
	c.stop(bystander)
	c.owned(floating, holder)
	c.startUpgradable(bystander)
	c.logged(bystander, way)
	c.until("a status that names the way", func() (bool, string) {
		r := c.run(bystander, upgradable, "status")
		return strings.Contains(r.out, "has no quorum") && strings.Contains(r.out, way), r.String()
	})
	c.owned(floating, holder)
	c.stop(holder)
	c.owned(floating, bystander)
}
