package e2e

import (
	"strings"
	"testing"
)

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
		failed  = "until systemctl is-failed $u; do sleep 0.05; done"
		emptied = "while grep -qs . /sys/fs/cgroup/system.slice/$u.service/cgroup.procs; do sleep 0.05; done"
	)
	// The stand-in for a container engine is systemctl, and the unit's own process is only a client.
	in("ln -s $(command -v systemctl) /run/docker; echo NAME=inner-container >/run/container.env")
	const container = "RemainAfterExit=no\nEnvironment=VERB=stop\nEnvironmentFile=/run/container.env\nWorkingDirectory=-/run\nUser=root\n" +
		"ExecStartPre=systemd-run -u inner-%N " + service + "\nExecStart=sleep 1000\nExecStop=/run/docker \\$VERB \\$NAME"
	// The child of this stand-in for conmon leaves the unit, which systemd forgets when it fails.
	in("ln -s /bin/sh /run/conmon")
	const conmon = "RemainAfterExit=no\nExecStart=/run/conmon -c 'systemd-run --scope unshare -m " + service + "; :'\n[Unit]\nCollectMode=inactive-or-failed"
	for _, row := range []struct {
		id, unit, before string
		ends             bool
	}{
		{"reloading", wrapper + stop + "ExecReload=sleep 2", reload, true},
		{"hanging", wrapper + stop + "ExecReload=sleep 1000", reload, true},
		{"cancelled", wrapper + "ExecStop=systemctl start --no-block %N\nExecStop=sleep 2\n" + stop, "", true},
		{"spared", forking + "ExecStop=false", "", true},
		{"starting", forking + "ExecStartPost=sh -c '! rm /run/slow || exec sleep 1000'\nExecStop=fuser -k /run/%N.lock", "touch /run/slow; systemctl restart --no-block $u; while test -e /run/slow; do sleep 0.05; done", true},
		{"healed", "ExecStart=" + service + "\nExecStop=false\n[Unit]\nOnFailure=heal.service", `printf '[Service]\nExecStart=sh -c "sleep 2; systemctl start healed"\n' >/etc/systemd/system/heal.service; systemctl daemon-reload`, true},
		{"handled", "ExecStart=" + service + "\n[Unit]\nOnSuccess=job.service", `printf '[Service]\nKillSignal=CONT\nExecStart=flock /run/handled.lock sleep 1000\n' >/etc/systemd/system/next.service
printf '[Unit]\nOnSuccess=next.service\n[Service]\nExecStart=true\n' >/etc/systemd/system/job.service; systemctl daemon-reload`, true},
		{"stubborn", "KillMode=none\nExecStart=env --ignore-signal=TERM " + service, "", true},
		{"mixed", "KillMode=mixed\nSendSIGKILL=no\nExecStart=" + service, "", true},
		{"survivor", "FinalKillSignal=CONT\nTimeoutStopSec=200ms\nExecStart=env --ignore-signal=TERM " + service, "", true},
		{"forgotten", forking + "ExecStop=true", "", true},
		{"untidy", wrapper + stop + "ExecStopPost=false", "", true},
		{"crashed", forking + "ExecStop=false", "systemctl kill $u; " + emptied + "; crm_resource --refresh -r $u", true},
		{"container", container, "systemctl kill -s KILL $u; " + failed, true},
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
	// The start fails, and systemd kills conmon, before the cluster's stop begins.
	in("cat >/etc/systemd/system/unready.service <<END\n[Service]\nExecStartPost=sh -c 'until ! flock -n /run/unready.lock true; do sleep 0.1; done; sleep 3; false'\n" + conmon + "\nEND")
	c.run(holder, "quorate", "resource", "add", "unready", "systemd:unready", "--force")
	c.ok(holder, "quorate", "resource", "stop", "unready")
	in("test -e /run/unready.lock; flock -n /run/unready.lock true")
	in("systemctl reset-failed")
	c.ok(holder, c.systemd[holder].entering("quorate", "restart")...)
	c.says(bystander, []string{"crm_mon", "-1"}, "an earlier ExecStop= has failed")
}

// TestQueuedStartOfAPart: a part is inactive while the start that has replaced its stop waits for another unit.
// Nor does systemd stop an unneeded part that waits for its restart.
func TestQueuedStartOfAPart(t *testing.T) {
	c := shutdownCluster(t)
	in := c.besideSystemd
	in(`cd /etc/systemd/system; printf '[Unit]\nWants=part.service crashed.service\n' >whole.target
printf '[Unit]\nStopWhenUnneeded=yes\n[Service]\nExecStart=false\nRestart=always\nRestartSec=1000\n' >crashed.service
printf '[Service]\nType=oneshot\nExecStart=sh -c "! test -e /run/slow || sleep 1000"\n' >first.service
printf '[Unit]\nPartOf=whole.target\nWants=first.service\nAfter=first.service\n[Service]\nExecStart=sleep 1000\nExecStop=systemctl start --no-block part\n' >part.service`)
	c.ok(holder, "quorate", "resource", "add", "whole", "systemd:whole.target", "--force")
	in("systemctl is-active part; touch /run/slow")
	c.ok(holder, "quorate", "resource", "stop", "whole")
	if got := in("systemctl show --value -p Job -p ActiveState part"); got != "inactive" {
		t.Errorf("state and job of the part after the stop: %q", got)
	}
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

// TestUnitThatRequiresAnotherResource: systemd would start the other one too, wherever the cluster runs it.
func TestUnitThatRequiresAnotherResource(t *testing.T) {
	c := shutdownCluster(t)
	in := c.besideSystemd
	in(`cd /etc/systemd/system
unit() { printf "[Unit]\n$2\n[Service]\nExecStart=sleep 1000\n" >$1.service; }
unit db; unit app Requires=db.service; unit indirect Wants=app.service; unit files RequiresMountsFor=/run/data
second='sec\\x2dond.service'; unit first Wants=$second; unit 'sec\x2dond'; unit early "Wants=$second\nAfter=$second"
unit helper 'PartOf=one.service two.service'; for u in one two; do unit $u 'Requires=helper.service\nAfter=helper.service'; done
printf '[Timer]\nOnActiveSec=1\n' >app.timer
printf '[Mount]\nWhat=none\nWhere=/run/data\nType=tmpfs\n' >run-data.mount`)
	// Only starts that must fail get a short timeout: a reload of systemd takes seconds on a busy machine.
	const add = "quorate resource add --force "
	const addFailing = add + "--op start.timeout=6s "
	c.expectExit(holder, 0, add+"db systemd:db --meta target-role=Stopped")
	c.expectExit(holder, 0, add+"data ocf:quorate:Filesystem device=none fstype=tmpfs directory=/run/data/ --meta target-role=Stopped")
	c.expectExit(holder, 1, addFailing+"indirect systemd:indirect", "would also start db.service")
	c.expectExit(holder, 1, addFailing+"files systemd:files", "would also start run-data.mount")
	c.expectExit(holder, 1, addFailing+"timer systemd:app.timer", "would also start db.service")
	c.expectExit(holder, 0, "for r in indirect files timer; do quorate resource stop $r; done") // or they would be tried again
	in("! systemctl is-active db run-data.mount")
	c.expectExit(holder, 0, add+`second 'systemd:sec\x2dond' --meta target-role=Stopped`)
	c.expectExit(holder, 0, add+"first systemd:first --meta target-role=Stopped")
	c.expectExit(holder, 0, "quorate resource set second --after first --with first && quorate resource start first && quorate resource start db")
	in("! systemctl is-active 'sec\\x2dond'")
	c.expectExit(holder, 0, "quorate resource start second")
	in("systemctl is-active 'sec\\x2dond'")
	c.expectExit(holder, 0, "quorate resource stop second && quorate resource stop first && quorate resource start first && quorate resource stop first")
	in("! systemctl is-active 'sec\\x2dond' && ! ls /run/systemd/system/sec*ond.service.d/*")
	c.expectExit(holder, 0, add+"early systemd:early --meta target-role=Stopped")
	c.expectExit(holder, 1, "quorate resource set second --after early --with early && quorate resource start early", "put second before early")
	c.expectExit(holder, 0, add+"one systemd:one --group both --meta target-role=Stopped")
	c.expectExit(holder, 0, add+"two systemd:two --group both --meta target-role=Stopped")
	c.expectExit(holder, 0, "quorate resource start both")
	c.expectExit(holder, 0, add+"app systemd:app")
	const remedy = "quorate resource set app --after db --with db"
	c.eventuallyPrints(bystander, "crm_mon -1", remedy)
	c.expectExit(holder, 0, remedy)
	c.until("the warning goes", func() (bool, string) {
		out := c.ok(bystander, "crm_mon", "-1")
		return !strings.Contains(out, remedy), out
	})
	in(`cd /etc/systemd/system; printf '[Unit]\nWants=later.service\n[Service]\nExecStart=sleep 1000\n' >sooner.service
printf '[Service]\nExecStart=sleep 1000\n' >later.service`)
	c.expectExit(holder, 0, add+"sooner systemd:sooner --op monitor.interval=1s")
	c.expectExit(holder, 0, add+"later systemd:later")
	c.eventuallyPrints(bystander, "crm_mon -1", "quorate resource set sooner --after later --with later")
}

// besideSystemd runs a script where the holder's systemd runs, and returns its output.
func (c *tableCluster) besideSystemd(script string) string {
	return strings.TrimSpace(c.ok(holder, c.systemd[holder].entering("sh", "-ec", script)...))
}

// TestHandlerThatAnotherResourceRequires: the stop of an OnFailure= service would take its users down.
func TestHandlerThatAnotherResourceRequires(t *testing.T) {
	c := shutdownCluster(t)
	c.besideSystemd(`cd /etc/systemd/system
unit() { printf "[Unit]\n$2\n[Service]\nExecStart=sleep 1000\n" >$1.service; }
unit helper; unit client Requires=helper.service; unit watched OnFailure=helper.service`)
	for _, id := range []string{"client", "watched"} {
		c.ok(holder, "quorate", "resource", "add", id, "systemd:"+id, "--op", "stop.timeout=16s", "--force")
	}
	const invocation = "systemctl show --value -p MainPID client"
	before := c.besideSystemd(invocation)
	c.ok(holder, "quorate", "resource", "stop", "watched")
	if after := c.besideSystemd(invocation); after != before {
		t.Errorf("the other resource had the process %s, and now %s", before, after)
	}
}
