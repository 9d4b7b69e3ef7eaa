package e2e

import (
	"strings"
	"testing"
)

func TestStopOfUnusualUnits(t *testing.T) {
	c := shutdownCluster(t)
	in := c.besideSystemd
	in(`cd /etc/systemd/system
printf '[Unit]\nRefuseManualStop=yes\n[Service]\nExecStart=sleep 1001\n' >refusing.service
cp /bin/sleep /etc/systemd/aardvark-dns
printf '[Service]\nExecStart=sh -c "systemd-run --scope /etc/systemd/aardvark-dns 1000 & systemd-run --scope --unit=worker sleep 1002 & wait"\n' >scoped.service`)
	for id, program := range map[string]string{"refusing": "'^sleep 1001'", "scoped": "'^[/a-z]*sleep 1002'"} {
		c.ok(holder, "quorate", "resource", "add", id, "systemd:"+id, "--force")
		in("until pgrep -f " + program + "; do sleep 0.05; done")
		c.ok(holder, "quorate", "resource", "stop", id)
		if left := in("pgrep -af " + program + " || true"); left != "" {
			t.Errorf("the stop of %s has left %s", id, left)
		}
	}
	in("pgrep -x aardvark-dns") // other containers use it too
	c.until("the stop has left no unit", func() (bool, string) {
		left := in("systemctl list-units --all --no-legend 'quorate_stop_*'")
		return left == "", left
	})
}

func TestStatusWarnsOfAServiceThatOutlivesItsStop(t *testing.T) {
	c := shutdownCluster(t)
	in := c.besideSystemd
	in(`cd /etc/systemd/system
printf '[Service]\nExecStart=sleep 1000\n' | tee loose.service common.service >upheld.service
printf '[Unit]\nPartOf=app.target\n[Service]\nExecStart=sleep 1000\n' >part.service
printf '[Unit]\nRequires=part.service common.service\nWants=loose.service\n' >app.target
printf '[Unit]\nWants=common.service\nUpholds=upheld.service\n' >local.target`)
	c.ok(holder, "quorate", "resource", "add", "upheld", "systemd:upheld", "--op", "stop.timeout=5s", "--op", "stop.on-fail=block", "--force")
	in("systemctl start local.target")
	c.ok(holder, "quorate", "resource", "add", "app", "systemd:app.target", "--force")
	c.says(bystander, []string{"sh", "-c", "quorate status --all || true"}, "loose.service starts with it but does not stop with it", "local.target upholds its unit", "would not end its service")

	// The start limit keeps the unit down for a while.
	in(`mkdir /etc/systemd/system/upheld.service.d; printf '[Unit]\nStartLimitBurst=1\nStartLimitIntervalSec=1h\n' >/etc/systemd/system/upheld.service.d/limit.conf; systemctl daemon-reload`)
	c.ok(holder, "crm_resource", "-r", "upheld", "--meta", "-p", "target-role", "-v", "Stopped")
	c.says(bystander, []string{"crm_mon", "-1"}, "upheld stop on "+holder+" returned 'error'")
}

// During a daemon-reexec, systemd's own socket is there and refuses connections.
func TestMonitorWaitsForSystemdWithoutTheBus(t *testing.T) {
	c := shutdownCluster(t)
	out := c.besideSystemd(`systemctl stop dbus.socket dbus.service 2>/dev/null || true
cd /run/systemd; mv private private.away; touch private
(sleep 2; mv private.away private) &
crm_resource -r unit --force-check || true; wait`)
	if !strings.Contains(out, "returned 0") {
		t.Errorf("the monitor has not waited: %s", out)
	}
}

func TestForceStartBesideTheOwnerIsRefused(t *testing.T) {
	c := shutdownCluster(t)
	c.says(bystander, []string{"crm_resource", "-W", "-r", "unit"}, "running on: "+holder)
	if r := c.run(bystander, "crm_resource", "-r", "unit", "--force-start"); r.code != 107 || !strings.Contains(r.err, "active on "+holder) {
		t.Errorf("want a refusal: %v", r)
	}
	c.besideSystemd("crm_resource -r unit --force-start")
}
