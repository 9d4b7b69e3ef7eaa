package e2e

import (
	"errors"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/internal/released"
)

// TestUpgradeOfAPairsSurvivor: the old daemon leaves no record of its quorum, nor that its peer is down.
func TestUpgradeOfAPairsSurvivor(t *testing.T) {
	t.Parallel()
	old, err := released.All[len(released.All)-1].Binary(t.Context())
	if errors.Is(err, released.ErrNoHistory) && os.Getenv("CI") == "" {
		t.Skip("SKIPPED:", err)
	}
	must(t, err)
	const down, unclean = "OFFLINE: [ " + bystander + " ]", bystander + ": UNCLEAN"
	for _, row := range []struct {
		name              string
		confirmed, signal bool
		peer              string
	}{{"confirmed", true, false, down}, {"unconfirmed", false, false, unclean}, {"by signal", true, true, unclean}} {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()
			c := newCluster(t, holder, bystander)
			c.names = []string{holder, bystander}
			const conf = "node litsha21 litsha22\nbcast eth1\ncrm yes\n" + rackedTimers
			for _, name := range c.names {
				c.write(name, "/etc/ha.d/ha.cf", "initdead 120\n"+conf, 0o600)
				c.installBinary(name, old)
			}
			c.startUpgradable(c.names...)
			c.formed(c.names...)
			c.ok(holder, upgradable, "cibadmin", "-C", "-o", "resources", "-X", `<primitive id="power" class="stonith" type="fence_absent"/>`, "--force")
			c.ok(holder, upgradable, "cibadmin", "-C", "-o", "resources", "-X", guarded)
			c.ok(holder, upgradable, "crm_standby", "-N", bystander, "-v", "on")
			c.owned(floating, holder)
			must(t, c.nodes[bystander].Crash())
			delete(c.daemons, bystander)
			c.says(holder, []string{"crm_mon", "-1"}, unclean)
			if row.confirmed {
				c.says(holder, []string{"stonith_admin", "--confirm", bystander})
				c.says(holder, []string{"crmadmin", "-S", holder}, "S_IDLE")
			}
			s := c.lab.NewSampler(floating, 5*time.Millisecond)
			defer s.Stop()
			c.installBinary(holder, program(t)["/lab/bin/quorate"])
			if row.signal {
				c.write(holder, "/etc/ha.d/ha.cf", "initdead 121\n"+conf, 0o600)
				c.signal(holder, syscall.SIGHUP)
			} else {
				c.ok(holder, upgradable, "restart")
			}
			c.logged(holder, "Heartbeat restarted")
			holdFor(1.5)
			c.ok(holder, "crm_standby", "-N", bystander, "-D")
			c.says(holder, []string{"crm_mon", "-1"}, row.peer, "Started "+holder)
			if h := s.History(); len(h) != 1 {
				t.Errorf("the address did not stay: %v", h)
			}
		})
	}
}
