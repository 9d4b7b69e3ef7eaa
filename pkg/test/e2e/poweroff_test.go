package e2e

import (
	"strings"
	"testing"
)

// The cluster does not know the service, and no unit is ordered for it.
func TestAddressLeavesBeforeAnyServiceStopsAtPowerOff(t *testing.T) {
	c := shutdownCluster(t)
	c.ok(holder, "cibadmin", "-C", "-o", "resources", "-X", guarded)
	c.says(bystander, []string{"crm_resource", "-W", "-r", "vip"}, "running on: "+holder)
	c.besideSystemd(`cd /etc/systemd/system
printf '[Service]\nExecStart=sleep 1000\nExecStop=sh -c "ip -o address >/run/seen"\n' >proxy.service
printf '[Unit]\nDefaultDependencies=no\nRequires=shutdown.target\nAfter=shutdown.target\n' >poweroff.target
touch /run/seen; systemctl daemon-reload; systemctl start proxy`)
	c.until("the daemon holds a lock of logind", func() (bool, string) {
		locks := c.besideSystemd("systemd-inhibit --list")
		return strings.Contains(locks, "quorate"), locks
	})
	c.besideSystemd("systemctl poweroff --no-wall")
	var seen string
	c.until("the service has stopped", func() (bool, string) {
		seen = c.besideSystemd("cat /run/seen")
		return strings.Contains(seen, "eth1"), seen
	})
	if strings.Contains(seen, floating.String()) {
		t.Errorf("it was stopped while the node had %s:\n%s", floating, seen)
	}
}
