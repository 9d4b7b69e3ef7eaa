package e2e

import (
	"strings"
	"syscall"
	"testing"
)

// TestResourceRestartOutlivesItsDaemon: the command has disabled the resource, and needs the daemon to enable it again.
func TestResourceRestartOutlivesItsDaemon(t *testing.T) {
	t.Parallel()
	c := operatedCluster(t)
	const owner, idle = "litsha21", "litsha23"
	c.write(owner, "/etc/ha.d/resource.d/slow", heldStopScript, 0o755)
	c.ok(owner, "quorate", "resource", "add", "slow", "heartbeat:slow", "--avoid", idle, "--avoid", "litsha22", "--op", "stop.timeout=10m", "--force")
	c.ok(idle, "sh", "-c", "setsid -f crm_resource --restart -r slow >/run/said 2>&1")
	c.says(owner, []string{"ls", "/run/stopping"})
	c.signal(idle, syscall.SIGKILL)
	c.says(idle, []string{"cat", "/run/said"}, "Waiting for the cluster")
	c.ok(owner, "rm", "/run/slow")
	c.start(idle)
	c.says(owner, []string{"ls", "/run/slow"})
}

func TestStopThatIsUndoneFails(t *testing.T) {
	t.Parallel()
	c := operatedCluster(t)
	const owner = "litsha21"
	c.write(owner, "/etc/ha.d/resource.d/slow", heldStopScript, 0o755)
	c.ok(owner, "quorate", "resource", "add", "slow", "heartbeat:slow", "--avoid", "litsha22", "--avoid", "litsha23", "--op", "stop.timeout=10m", "--force")
	c.expectExit(owner, 1, `quorate resource stop slow & until [ -e /run/stopping ]; do sleep 0.1; done
quorate resource start slow --no-wait; rm /run/slow; wait $!`, "another command has undone this")
}

// The status shows a start only after its first second.
func TestStopWaitsForAStartThatHasJustBegun(t *testing.T) {
	t.Parallel()
	c := operatedCluster(t)
	const owner = "litsha21"
	c.write(owner, "/etc/ha.d/resource.d/slow", `#!/bin/sh
case $1 in
start) touch /run/slow; while [ -e /run/held ]; do sleep 0.1; done;;
stop) rm -f /run/slow;;
status) [ -e /run/slow ] && echo running || echo stopped;;
esac
`, 0o755)
	c.ok(owner, "quorate", "resource", "add", "slow", "heartbeat:slow", "--avoid", "litsha22", "--avoid", "litsha23", "--op", "start.timeout=10m", "--force")
	c.ok(owner, "quorate", "resource", "stop", "slow")
	c.expectExit(owner, 124, `touch /run/held; quorate resource start slow --no-wait; until [ -e /run/slow ]; do sleep 0.01; done
quorate resource stop slow --timeout 3s`, "still waiting for start slow on "+owner)
	c.ok(owner, "sh", "-ec", "rm /run/held; quorate resource stop slow; [ ! -e /run/slow ]")
}

func TestStandbyThatIsUndoneFails(t *testing.T) {
	t.Parallel()
	c := operatedCluster(t)
	const owner = "litsha21"
	c.write(owner, "/etc/ha.d/resource.d/slow", heldStopScript, 0o755)
	c.ok(owner, "quorate", "resource", "add", "slow", "heartbeat:slow", "--avoid", "litsha22", "--avoid", "litsha23", "--op", "stop.timeout=10m", "--force")
	c.expectExit(owner, 1, `quorate node standby --force & until [ -e /run/stopping ]; do sleep 0.1; done
quorate node online --no-wait; rm /run/slow; wait $!`, "another command has undone this")
}

func TestStandbyFailsWithTheStopOfACloneInstance(t *testing.T) {
	t.Parallel()
	c := operatedCluster(t)
	const stuck = "litsha21"
	for _, node := range directors {
		c.write(node, "/etc/ha.d/resource.d/copy", `#!/bin/sh
case $1 in
start) touch /run/copy;;
stop) [ ! -e /run/stuck ] && rm -f /run/copy;;
status) [ -e /run/copy ] && echo running || { echo stopped; exit 3; };;
esac
`, 0o755)
	}
	c.ok(stuck, "quorate", "resource", "add", "copy", "heartbeat:copy", "--clone", "--force")
	c.expectExit(stuck, 1, "touch /run/stuck; quorate node standby "+stuck, "copy has not stopped on "+stuck)
	c.expectExit(stuck, 1, "quorate node standby "+stuck, "copy has not stopped on "+stuck)
	c.ok(stuck, "sh", "-ec", "rm /run/stuck; quorate resource retry copy")
}

// Half of a pair starts nothing before its peer is fenced, so it must not stop what it runs either.
func TestResourceRestartWaitsForFencing(t *testing.T) {
	t.Parallel()
	c := newCluster(t, "litsha21", "litsha22")
	for _, n := range []string{"litsha21", "litsha22"} {
		c.write(n, "/etc/ha.d/ha.cf", strings.Replace(hacf, "node litsha23\n", "", 1), 0o600)
	}
	c.form()
	c.ok("litsha22", "cibadmin", "-M", "-c", "-o", "crm_config", "-X", withFencing)
	c.ok("litsha22", "cibadmin", "-C", "-o", "resources", "-X", fenceDevice)
	c.ok("litsha22", "cibadmin", "-C", "-o", "resources", "-X", guarded)
	owner := c.ownedByOther(floating, "")
	dead := c.other(owner)
	c.kill(dead)
	c.says(owner, []string{"crm_mon", "-1"}, "fencing of "+dead+" (reboot) waits: ")
	c.expectExit(owner, 124, "crm_resource --restart -r vip --timeout 1s", "vip is not restarted: "+dead+" has not been fenced")
	c.says(owner, []string{"ip", "-o", "address", "show", "to", floating.String()}, floating.String())
	c.ok(owner, "stonith_admin", "--confirm", dead)
	c.ok(owner, "crm_resource", "--restart", "-r", "vip")
}

// Between two changes the resource would be without a preference, and set off for its usual node.
func TestSecondMoveIsOneChange(t *testing.T) {
	t.Parallel()
	c := newCluster(t).deadtime(noLossDeadtime)
	c.form()
	a, b, last := directors[0], directors[1], directors[2]
	c.ok(a, "quorate", "fence", "disable")
	c.ok(a, "quorate", "resource", "add", "vip", "IPaddr", "ip="+floating.String(), "--prefer", a)
	c.ok(a, "crm_resource", "--move", "-r", "vip", "-N", b, "--lifetime", "PT1H")
	c.onlyOn(floating, b)
	c.want(a, 0, "1\n", "sh", "-ec", `epoch() { cibadmin -Q | sed -n '1s/.* epoch="\([0-9]*\)".*/\1/p'; }
before=$(epoch); crm_resource --move -r vip -N `+last+` >/dev/null; echo $(($(epoch) - before))`)
	c.onlyOn(floating, last)
	if constraints := c.ok(a, "cibadmin", "-Q", "-o", "constraints"); strings.Contains(constraints, "lifetime") {
		t.Errorf("the first move has left its lifetime:\n%s", constraints)
	}
}
