package e2e

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// TestNetworkMountOutlivesTheDaemon: at shutdown, systemd unmounts a file system after the active
// units that it is ordered before. One of them must in turn wait for the daemon.
func TestNetworkMountOutlivesTheDaemon(t *testing.T) {
	if os.Getuid() != 0 || os.Getenv("QUORATE_LAB_USERNS") != "" {
		t.Skip("SKIPPED: systemd, containers and loop devices need root")
	}
	t.Parallel()
	c := newTableCluster(t, quickStop, installedRows(t, []string{"unit"}))
	in := func(argv ...string) []string {
		return strings.Fields(c.ok(holder, c.systemd[holder].entering(argv...)...))
	}
	in("sh", "-ec", "mkdir /run/share; mount -t tmpfs -o _netdev none /run/share")
	var later []string
	c.until("systemd knows a network mount", func() (bool, string) {
		later = in("systemctl", "show", "--value", "-p", "Before", "run-share.mount")
		return slices.Contains(later, "remote-fs.target"), strings.Join(later, " ")
	})
	earlier := in("systemctl", "show", "--value", "-p", "After", "quorate")
	if !slices.ContainsFunc(later, func(unit string) bool {
		return slices.Contains(earlier, unit) && in("systemctl", "show", "--value", "-p", "ActiveState", unit)[0] == "active"
	}) {
		t.Errorf("the mount is ordered before %v, and the daemon after %v", later, earlier)
	}
}
