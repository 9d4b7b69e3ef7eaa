package e2e

import (
	"strings"
	"testing"
)

func TestStatusWarnsOfAServiceThatOutlivesItsStop(t *testing.T) {
	c := shutdownCluster(t)
	in := c.besideSystemd
	in(`cd /etc/systemd/system
printf '[Service]\nExecStart=sleep 1000\n' | tee loose.service >common.service
printf '[Unit]\nPartOf=app.target\n[Service]\nExecStart=sleep 1000\n' >part.service
printf '[Unit]\nRequires=part.service common.service\nWants=loose.service\n' >app.target
printf '[Unit]\nWants=common.service\n' >local.target`)
	in("systemctl start local.target")
	c.ok(holder, "quorate", "resource", "add", "app", "systemd:app.target", "--force")
	c.says(bystander, []string{"sh", "-c", "quorate status --all || true"}, "loose.service starts with it but does not stop with it", "would not end its service")
}

// During a daemon-reexec, systemd's own socket is there and refuses connections. Here it returns once the monitor has been refused.
func TestMonitorWaitsForSystemdWithoutTheBus(t *testing.T) {
	c := shutdownCluster(t)
	out := c.besideSystemd(`systemctl stop dbus.socket dbus.service 2>/dev/null || true
cd /run/systemd; mv private private.away
python3 - <<'END'
import os, socket, struct, subprocess
s = socket.socket(socket.AF_UNIX); s.bind("private"); s.listen(); s.settimeout(60)
check, caller = subprocess.Popen("crm_resource -r unit --force-check".split()), 0
while caller != check.pid:
    with s.accept()[0] as c:
        caller = struct.unpack("3i", c.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))[0]
os.rename("private.away", "private"); s.close(); check.wait()
END`)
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

func TestDoctorSaysThatTheStopOfALargeTargetIsNotChecked(t *testing.T) {
	c := shutdownCluster(t)
	c.besideSystemd(`cd /etc/systemd/system
printf '[Unit]\nPartOf=many.target\n[Service]\nExecStart=sleep 1000\n' >w@.service
printf '[Unit]\nWants=%s\n' "$(seq -s ' ' -f 'w@%g.service' 45)" >many.target`)
	c.ok(holder, "quorate", "resource", "add", "many", "systemd:many.target", "--force")
	c.says(holder, []string{"sh", "-c", "quorate doctor --json || true"}, "whether a stop of many.target would end")
}
