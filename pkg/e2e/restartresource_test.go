package e2e

import (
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
