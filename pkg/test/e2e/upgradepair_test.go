package e2e

import (
	"testing"
	"time"
)

// The new daemon learns from the old one that it has quorum and that its peer is down.
func TestUpgradeOfAPairsSurvivor(t *testing.T) {
	t.Parallel()
	c := newCluster(t, holder, bystander)
	c.names = []string{holder, bystander}
	for _, name := range c.names {
		c.write(name, "/etc/ha.d/ha.cf", "node litsha21 litsha22\nbcast eth1\ninitdead 120\ncrm yes\n"+rackedTimers, 0o600)
		c.installBinary(name, releasedProgram(t))
	}
	c.startUpgradable(c.names...)
	c.formed(c.names...)
	c.ok(holder, upgradable, "cibadmin", "-C", "-o", "resources", "-X", `<primitive id="power" class="stonith" type="fence_absent"/>`, "--force")
	c.ok(holder, upgradable, "cibadmin", "-C", "-o", "resources", "-X", guarded)
	c.ok(holder, upgradable, "crm_standby", "-N", bystander, "-v", "on")
	c.owned(floating, holder)
	must(t, c.harness().Crash(bystander))
	c.says(holder, []string{"crm_mon", "-1"}, bystander+": UNCLEAN")
	c.says(holder, []string{"stonith_admin", "--confirm", bystander})
	c.says(holder, []string{"crmadmin", "-S", holder}, "S_IDLE")
	s := c.lab.NewSampler(floating, 5*time.Millisecond)
	defer s.Stop()
	c.installBinary(holder, program(t)["/lab/bin/quorate"])
	c.ok(holder, upgradable, "restart")
	c.logged(holder, "Heartbeat restarted")
	holdFor(1.5)
	c.ok(holder, "crm_standby", "-N", bystander, "-D")
	c.says(holder, []string{"crm_mon", "-1"}, "OFFLINE: [ "+bystander+" ]", "Started "+holder)
	if h := s.History(); len(h) != 1 {
		t.Errorf("the address did not stay: %v", h)
	}
}
