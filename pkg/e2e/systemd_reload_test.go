package e2e

import "testing"

// systemd answers nothing during a reload, so one for each unit would use up the time until the deadline.
func TestNoReloadBeforeTheRelease(t *testing.T) {
	c := shutdownCluster(t)
	in := c.besideSystemd
	for _, id := range []string{"first", "second"} {
		in(`printf '[Service]\nExecStart=flock -s /run/units.lock sleep 1000\nRestart=always\n' >/etc/systemd/system/` + id + ".service")
		c.ok(holder, "quorate", "resource", "add", id, "systemd:"+id, "--group", "units", "--meta", c.releaseTimeout(), "--force")
	}
	// A shared clone has no deadline of its own. The unit stops only after it, so that a reload would be seen.
	// The clone must be allowed on several nodes, or it counts as a service with the short default deadline.
	for _, name := range directors {
		c.ok(name, c.systemd[name].entering("sh", "-ec", `printf '[Unit]\nAfter=first.service\n[Service]\nExecStart=sleep 1000\n' >/etc/systemd/system/shared.service`)...)
	}
	in(`printf '[Service]\nExecStop=sh -c "while test -e /run/systemd/system/shared.service.d; do sleep 0.1; done; sleep 1"\n' >>/etc/systemd/system/first.service`)
	c.ok(holder, "quorate", "resource", "add", "shared", "systemd:shared", "--clone", "--force")
	c.says(bystander, []string{"crm_resource", "-W", "-r", "shared"}, directors...)
	c.says(bystander, []string{"crmadmin", "-S", c.dc(directors...)}, "S_IDLE")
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
