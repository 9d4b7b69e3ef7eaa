package e2e

import (
	"net/netip"
	"os"
	"testing"
	"time"
)

// An edit that an agent's stop makes gives up at the end of the lease, long before the view is lost.
func TestEditInAStopEndsWithTheLease(t *testing.T) {
	t.Parallel()
	c := newCluster(t).deadtime(8 * time.Second)
	c.form()
	at := c.dc(directors...)
	c.kill(c.other(at), c.other(at, c.other(at)))
	if r := c.sh(at, "QUORATE_STOP=1 crm_attribute -l forever -n x -v 1"); r.code != exitQuorum {
		t.Error(r)
	}
}

// Debian's script does not find its address after the interface was renamed, and its stop succeeds.
func TestAddressOfARenamedInterfaceIsRemoved(t *testing.T) {
	if _, err := os.Stat("/usr/lib/ocf/resource.d/heartbeat/IPaddr2"); err != nil {
		t.Skipf("SKIPPED: resource-agents is not installed: %v", err)
	}
	t.Parallel()
	const node = "litsha21"
	vip := netip.MustParseAddr("192.168.71.50")
	c := newCluster(t).deadtime(noLossDeadtime)
	c.form()
	c.ok(node, "quorate", "fence", "disable")
	c.ok(node, "crm_attribute", "-n", "prefer-builtin-agents", "-v", "false")
	c.ok(node, "quorate", "resource", "add", "vip", "ocf:heartbeat:IPaddr2", "ip="+vip.String(), "nic=eth0", "--prefer", node, "--meta", "address-lifetime=false")
	c.ok(node, "sh", "-ec", "ip link set eth0 down; ip link set eth0 name lan0; ip link set lan0 up")
	c.ownedByOther(vip, node)
}
