package e2e

import (
	"strings"
	"testing"
)

func TestAddressThatIsHandedBackStays(t *testing.T) {
	t.Parallel()
	const node, address = "litsha21", "192.0.2.77"
	c := newCluster(t).deadtime(noLossDeadtime)
	c.form()
	c.ok(node, "quorate", "fence", "disable")
	add := func(id, ip string) {
		c.ok(node, "quorate", "resource", "add", id, "IPaddr", "ip="+ip, "nic=eth0", "cidr_netmask=24", "--prefer", node)
	}
	shown := func() string { return c.ok(node, "ip", "-o", "address", "show", "to", address) }
	add("vip", address)
	c.ok(node, "crm_attribute", "-n", "maintenance-mode", "-v", "true")
	c.eventuallyPrints(node, "ip -o address show to "+address, "valid_lft forever")
	c.ok(node, "cibadmin", "-R", "-o", "constraints", "-X", "<constraints/>")
	c.ok(node, "crm_resource", "--delete", "-r", "vip", "-t", "primitive")
	c.ok(node, "crm_resource", "--refresh")
	c.ok(node, "crm_attribute", "-n", "maintenance-mode", "-v", "false")
	// Its lifetime shows that the node has left maintenance.
	add("other", "192.0.2.78")
	c.eventuallyPrints(node, "ip -o address show to 192.0.2.78", "dynamic")
	if out := shown(); !strings.Contains(out, "valid_lft forever") {
		t.Errorf("after the maintenance: %q", out)
	}
	c.stop(node)
	if out := shown(); !strings.Contains(out, address) {
		t.Errorf("the daemon has taken it along: %q", out)
	}
}
