package e2e

import "testing"

// TestExecStop: systemd reports a stop as done although ExecStop= was skipped, has failed or was killed.
func TestExecStop(t *testing.T) {
	c := shutdownCluster(t)
	in := c.besideSystemd
	const (
		service = "flock /run/%N.lock sleep 1000"
		wrapper = "Type=oneshot\nExecStart=systemd-run -u inner-%N " + service + "\n"
		forking = "Type=forking\nGuessMainPID=no\nKillMode=process\nExecStart=setsid -f " + service + "\n"
		stop    = "ExecStop=systemctl stop inner-%N\n"
		reload  = "systemctl reload --no-block $u; until systemctl is-active $u | grep reloading; do sleep 0.05; done"
		emptied = "while grep -qs . /sys/fs/cgroup/system.slice/$u.service/cgroup.procs; do sleep 0.05; done"
	)
	// The child of this stand-in for conmon leaves the unit, which systemd forgets when it fails.
	in("ln -s /bin/sh /run/conmon")
	const conmon = "RemainAfterExit=no\nExecStart=/run/conmon -c 'systemd-run --scope unshare -m " + service + "; :'\n[Unit]\nCollectMode=inactive-or-failed"
	for _, row := range []struct {
		id, unit, before string
		ends             bool
	}{
		{"reloading", wrapper + stop + "ExecReload=sleep 2", reload, true},
		{"hanging", wrapper + stop + "ExecReload=sleep 1000", reload, true},
		{"spared", forking + "ExecStop=false", "", true},
		{"starting", forking + "ExecStartPost=sh -c '! rm /run/slow || exec sleep 1000'\nExecStop=fuser -k /run/%N.lock", "touch /run/slow; systemctl restart --no-block $u; while test -e /run/slow; do sleep 0.05; done", true},
		{"forgotten", forking + "ExecStop=true", "", true},
		{"untidy", wrapper + stop + "ExecStopPost=false", "", true},
		{"crashed", forking + "ExecStop=false", "systemctl kill $u; " + emptied + "; crm_resource --refresh -r $u", true},
		{"orphaned", conmon, "crm_resource --refresh -r $u; crm_resource --wait; systemctl kill -s KILL --kill-who=main $u; " + emptied, true},
		{"escaped", conmon, "", true},
		{"late", wrapper + "ExecStart=setsid -f sleep 1000\nExecStop=false", "systemctl kill $u; " + emptied, false},
		{"post", wrapper + "ExecStopPost=false", "", false},
		{"failing", wrapper + "ExecStop=false", "", false},
		{"killed", wrapper + "ExecStop=sleep 1000\nTimeoutStopSec=1", "", false},
		{"collected", wrapper + "ExecStop=false\n[Unit]\nCollectMode=inactive-or-failed", "", false},
		{"removed", wrapper + stop, "rm /etc/systemd/system/$u.service; systemctl daemon-reload", false},
	} {
		runs := func() bool { return in("flock -sn /run/"+row.id+".lock true || echo held") == "held" }
		in("cat >/etc/systemd/system/" + row.id + ".service <<END\n[Service]\nRemainAfterExit=yes\n" + row.unit + "\nEND")
		c.ok(holder, "quorate", "resource", "add", row.id, "systemd:"+row.id, "--op", "stop.timeout=16s", "--force")
		c.until(row.id+" runs", func() (bool, string) { return runs(), "no lock" })
		in("u=" + row.id + "; " + row.before)
		said := c.run(holder, "quorate", "resource", "stop", row.id)
		if ended := !runs(); ended != row.ends || (said.code == 0) != ended {
			t.Errorf("%s has ended: %v, want %v; the stop: %v", row.id, ended, row.ends, said)
		}
	}
	in("systemctl reset-failed")
	c.ok(holder, c.systemd[holder].entering("quorate", "restart")...)
	c.says(bystander, []string{"crm_mon", "-1"}, "an earlier ExecStop= has failed")
}

// TestStopBehindAnotherUnit: systemd holds a stop back while a unit with After= is stopping, even an unrelated one.
func TestStopBehindAnotherUnit(t *testing.T) {
	c := shutdownCluster(t)
	in := c.besideSystemd
	in(`cd /etc/systemd/system
unit() { printf "[Unit]\n$2\n[Service]\nExecStart=sleep 1000\nExecStop=sh -c 'sleep $3; echo $1 >>/run/stopped'\n" >$1.service; }
unit base Wants=part.service 0
unit part 'PartOf=base.service\nAfter=base.service' 1
unit outside 'After=base.service part.service' 1000`)
	c.ok(holder, "quorate", "resource", "add", "base", "systemd:base", "--op", "stop.timeout=20s", "--force")
	in("systemctl start outside; systemctl restart --no-block outside")
	c.ok(holder, "quorate", "resource", "stop", "base")
	if got := in("cat /run/stopped; systemctl kill outside"); got != "part\nbase" {
		t.Errorf("stopped, in this order: %q", got)
	}
}
