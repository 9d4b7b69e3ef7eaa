package e2e

import (
	"syscall"
	"testing"

	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// heldStopScript is a service whose stop lasts until /run/slow is removed.
const heldStopScript = `#!/bin/sh
case $1 in
start) touch /run/slow;;
stop) touch /run/stopping; while [ -e /run/slow ]; do sleep 0.1; done;;
status) [ -e /run/slow ] && echo running || echo stopped;;
esac
`

// TestRestartDuringShutdown: a node that only waits for the stops of others has no operation that would delay a restart.
func TestRestartDuringShutdown(t *testing.T) {
	t.Parallel()
	c := operatedCluster(t)
	const owner, idle = "litsha21", "litsha23"
	c.stop("litsha22")
	c.write(owner, "/etc/ha.d/resource.d/slow", heldStopScript, 0o755)
	c.formed(owner, idle)
	c.ok(owner, "quorate", "resource", "add", "slow", "heartbeat:slow", "--avoid", idle, "--op", "stop.timeout=10m", "--force")
	c.ok(owner, "quorate", "resource", "stop", "vip")
	c.signal(owner, syscall.SIGTERM)
	c.says(owner, []string{"ls", "/run/stopping"})
	c.signal(idle, syscall.SIGTERM)
	c.logged(idle, "shutdown in progress")
	c.expectExit(idle, 78, "quorate restart", "the daemon is shutting down")
	c.ok(owner, "rm", "/run/slow")
	c.ended(owner)
	c.ended(idle)
}

// TestStopWithoutAnAnswer: a daemon that hangs or has died has not stopped its resources.
func TestStopWithoutAnAnswer(t *testing.T) {
	t.Parallel()
	c := operatedCluster(t)
	const owner, idle = "litsha21", "litsha23"
	c.write(owner, "/etc/ha.d/resource.d/slow", heldStopScript, 0o755)
	c.ok(owner, "quorate", "resource", "stop", "vip")
	c.ok(owner, "quorate", "resource", "add", "slow", "heartbeat:slow", "--avoid", idle, "--avoid", "litsha22", "--op", "stop.timeout=10m", "--meta", "release-timeout=10m", "--force")
	c.signal(idle, syscall.SIGSTOP)
	c.expectExit(idle, 4, "quorate heartbeat -s", "hangs")
	c.signal(owner, syscall.SIGKILL)
	c.says(owner, []string{"ls", "/run/stopping"})
	c.expectExit(owner, 1, "quorate stop --timeout 100ms", "slow may still run here")
	c.expectExit(owner, 1, "chmod a+rw /run/heartbeat/quorate.sock; setpriv --reuid 65534 quorate stop", "repeat this as root")
	c.expectExit(owner, 0, "quorate heartbeat -k 2>/run/said & until grep waiting /run/said; do sleep 0.1; done; rm /run/slow; wait $!")
}

// The local daemon also ends when it is killed, or has lost the node that it waits for.
func TestStopOfAllNeedsNewsOfEveryNode(t *testing.T) {
	t.Parallel()
	const owner, idle = "litsha21", "litsha23"
	for name, tc := range map[string]struct {
		event func(c *cluster)
		want  []string
	}{
		"the stop ends":             {func(c *cluster) { c.ok(owner, "rm", "/run/slow") }, []string{"exit 0"}},
		"the local daemon dies":     {func(c *cluster) { c.kill(idle) }, []string{"exit 69", "resources may still run on " + owner}},
		"the owner stops answering": {func(c *cluster) { c.signal(owner, syscall.SIGSTOP) }, []string{"exit 69", "resources may still run on " + owner + ":"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := operatedCluster(t)
			c.write(owner, "/etc/ha.d/resource.d/slow", heldStopScript, 0o755)
			c.ok(owner, "quorate", "resource", "add", "slow", "heartbeat:slow", "--avoid", idle, "--avoid", "litsha22", "--op", "stop.timeout=10m", "--meta", "release-timeout=10m", "--force")
			c.ok(idle, "sh", "-c", `setsid -f sh -c 'quorate stop --all; echo exit $?' >/run/said 2>&1 </dev/null`)
			c.says(owner, []string{"ls", "/run/stopping"})
			c.logged(idle, "keeps voting until")
			tc.event(c)
			c.says(idle, []string{"cat", "/run/said"}, tc.want...)
		})
	}
}

// holdStop has a node run a service whose stop lasts until /run/slow is removed, and begins a command there that stops it.
func (c *cluster) holdStop(owner, command string) {
	c.write(owner, "/etc/ha.d/resource.d/slow", heldStopScript, 0o755)
	c.ok(owner, "quorate", "resource", "add", "slow", "heartbeat:slow", "--avoid", "litsha22", "--avoid", "litsha23", "--op", "stop.timeout=10m", "--meta", "release-timeout=10m", "--force")
	c.ok(owner, "sh", "-c", `setsid -f sh -c '`+command+`; echo exit $?' >/run/said 2>&1 </dev/null`)
	c.says(owner, []string{"ls", "/run/stopping"})
}

func TestStopDoesNotCountOnALeavingNode(t *testing.T) {
	t.Parallel()
	c := operatedCluster(t)
	c.holdStop("litsha21", "quorate stop")
	c.says("litsha23", []string{"cibadmin", "-Q", "-o", "status"}, `name="shutdown"`)
	c.expectExit("litsha23", exitcode.Unsafe, "quorate stop", "would lose quorum")
	c.expectExit("litsha21", 0, "quorate stop --dry-run", "Would stop litsha21")
}

func TestStopOfAllFailsIfANodeJoinsMeanwhile(t *testing.T) {
	t.Parallel()
	c := operatedCluster(t)
	const owner, joiner = "litsha21", "litsha22"
	c.stop(joiner)
	c.holdStop(owner, "quorate stop --all")
	c.start(joiner)
	c.owned(floating, joiner)
	c.beats(owner, 10)
	c.ok(owner, "rm", "/run/slow")
	c.says(owner, []string{"cat", "/run/said"}, "exit 69", "resources may still run on "+joiner)
}

func TestStandbyWaitsForTheProbesOfItsNode(t *testing.T) {
	t.Parallel()
	c := operatedCluster(t)
	const owner, other = "litsha21", "litsha23"
	c.write(owner, "/etc/ha.d/resource.d/slow", `#!/bin/sh
case $1 in
start) touch /run/up;;
stop) rm -f /run/up;;
status) while [ -e /run/hold ]; do touch /run/held; sleep 0.1; done; [ -e /run/up ] && echo running || echo stopped;;
esac
`, 0o755)
	c.ok(owner, "quorate", "resource", "stop", "vip")
	c.ok(owner, "quorate", "resource", "add", "slow", "heartbeat:slow", "--avoid", other, "--avoid", "litsha22", "--op", "monitor.timeout=10m", "--op", "monitor.interval=1h", "--force")
	c.ok(owner, "sh", "-c", "touch /run/hold; quorate restart")
	c.says(owner, []string{"ls", "/run/held"})
	c.expectExit(other, exitcode.Timeout, "quorate node standby "+owner+" --force --timeout 4s", "slow on "+owner)
}

// The node begins its stops without quorum, and the quorum that returns commands the same stop.
func TestLeavingNodeDoesNotRepeatItsStopForAQuorum(t *testing.T) {
	t.Parallel()
	c := operatedCluster(t)
	const owner = "litsha21"
	c.write(owner, "/etc/ha.d/resource.d/slow", `#!/bin/sh
case $1 in
start) touch /run/up;;
stop) echo >>/run/stops; n=$(wc -l </run/stops); until [ -e /run/go$n ]; do sleep 0.1; done; rm -f /run/up;;
status) [ -e /run/up ] && echo running || echo stopped;;
esac
`, 0o755)
	c.ok(owner, "quorate", "resource", "add", "slow", "heartbeat:slow", "--avoid", "litsha22", "--avoid", "litsha23", "--op", "stop.timeout=10m", "--meta", "release-timeout=10m", "--force")
	c.ok(owner, "crm_attribute", "-n", "no-quorum-policy", "-v", "freeze")
	c.stop("litsha22")
	c.stop("litsha23")
	c.ok(owner, "sh", "-c", `setsid -f sh -c 'quorate stop; echo exit $?' >/run/said 2>&1 </dev/null`)
	c.eventuallyPrints(owner, "wc -l </run/stops", "1")
	c.start("litsha22")
	c.owned(floating, "litsha22")
	c.ok(owner, "touch", "/run/go1")
	c.says(owner, []string{"cat", "/run/said"}, "exit 0")
	c.expectExit(owner, 0, "test $(wc -l </run/stops) = 1")
}
