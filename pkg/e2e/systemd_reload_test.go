package e2e

import "testing"

// systemd answers nothing during a reload, so one for each unit would use up the time until the deadline.
func TestNoReloadBeforeTheRelease(t *testing.T) {
	c := shutdownCluster(t)
	in := c.besideSystemd
	for _, id := range []string{"first", "second"} {
		in(`printf '[Service]\nExecStart=flock -s /run/units.lock sleep 1000\nRestart=always\n[Install]\nWantedBy=multi-user.target\n' >/etc/systemd/system/` + id + ".service")
		c.ok(holder, "quorate", "resource", "add", id, "systemd:"+id, "--group", "units", "--meta", c.releaseTimeout(), "--force")
	}
	in(`mkdir /run/systemd/system-generators; cd /run/systemd/system-generators
printf '#!/bin/sh\n{ flock -n /run/units.lock echo stopped || echo running; } >>/run/reloads\n' >note; chmod +x note`)
	must(t, c.nodes[holder].Cut())
	c.until("a reload", func() (bool, string) { got := in("cat /run/reloads || :"); return got != "", got })
	c.until("the units have their own settings", func() (bool, string) {
		got := in("systemctl show --value -p Restart first second")
		return got == "always\n\nalways", got
	})
	if got := in("cat /run/reloads"); got != "stopped" {
		t.Errorf("the units at each reload: %q", got)
	}
}
