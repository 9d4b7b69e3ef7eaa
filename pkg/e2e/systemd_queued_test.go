package e2e

import "testing"

// At boot, the start of an enabled unit can still be waiting for another unit when the node is probed.
func TestProbeCancelsAQueuedStart(t *testing.T) {
	c := shutdownCluster(t)
	in := c.besideSystemd
	in(`cd /etc/systemd/system; printf '[Service]\nType=oneshot\nExecStart=sleep 1000\n' >slow.service
printf '[Unit]\nWants=slow.service\nAfter=slow.service\n[Service]\nExecStart=sleep 1000\n' >late.service; systemctl start --no-block late`)
	if in("systemctl show --value -p Job late") == "" {
		t.Fatal("no start is queued")
	}
	c.ok(holder, "cibadmin", "-C", "-o", "resources", "-X", `<primitive id="late" class="systemd" type="late">
<meta_attributes id="late-m"><nvpair id="late-r" name="target-role" value="Stopped"/></meta_attributes></primitive>`)
	c.until("the start is cancelled", func() (bool, string) {
		got := in("systemctl show -p Job -p ActiveState late | sort | xargs")
		return got == "ActiveState=inactive Job=", got
	})
}
