package e2e

import "testing"

// TestNofailMountOutlivesItsServiceAtShutdown: with that option, nothing of systemd's own orders the unmount after the daemon.
func TestNofailMountOutlivesItsServiceAtShutdown(t *testing.T) {
	c := shutdownCluster(t)
	c.besideSystemd(`cd /etc/systemd/system
printf '[Mount]\nWhat=data\nWhere=/run/data\nType=tmpfs\nOptions=noauto,nofail\n' >run-data.mount
printf '[Service]\nExecStart=sleep 1000\nExecStop=sh -c "sleep 1; mountpoint /run/data >/run/seen"\n' >db.service
printf '[Unit]\nDefaultDependencies=no\nRequires=shutdown.target umount.target\nAfter=shutdown.target\n' >down.target
touch /run/seen; systemctl daemon-reload`)
	c.ok(holder, "quorate", "resource", "add", "data", "ocf:quorate:Filesystem", "device=data", "directory=/run/data", "fstype=tmpfs", "--group", "g", "--force")
	c.ok(holder, "quorate", "resource", "add", "db", "systemd:db", "--group", "g", "--force")
	c.besideSystemd("systemctl start --no-block --job-mode=replace-irreversibly down.target")
	var seen string
	c.until("the service has stopped", func() (bool, string) {
		seen = c.besideSystemd("cat /run/seen")
		return seen != "", seen
	})
	if seen != "/run/data is a mountpoint" {
		t.Errorf("at its stop: %s", seen)
	}
}
