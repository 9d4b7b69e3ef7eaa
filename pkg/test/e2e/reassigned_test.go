package e2e

import (
	"net/netip"
	"testing"
)

// A new daemon probes everything at once, so one resource finds the address that the other has yet to remove.
func TestAddressesSwappedWhileTheDaemonDies(t *testing.T) {
	t.Parallel()
	const node, other = "litsha21", "litsha22"
	second := netip.MustParseAddr("192.168.71.50")
	c := operatedCluster(t)
	c.write(node, "/etc/ha.d/resource.d/slow", heldStopScript, 0o755)
	replace := func(a, b netip.Addr) {
		address := func(id string, ip netip.Addr) string {
			return `<primitive id="` + id + `" class="ocf" provider="quorate" type="IPaddr"><instance_attributes id="` + id + `-a">
<nvpair id="` + id + `-ip" name="ip" value="` + ip.String() + `"/></instance_attributes></primitive>`
		}
		c.ok(other, "cibadmin", "-R", "-o", "resources", "-X", `<resources>`+address("vip", a)+address("vip2", b)+`
<primitive id="slow" class="heartbeat" type="slow"><meta_attributes id="m"><nvpair id="r" name="release-timeout" value="10m"/></meta_attributes>
<operations><op id="s" name="stop" interval="0" timeout="10m"/></operations></primitive></resources>`)
	}
	c.ok(other, "crm_attribute", "-n", "maintenance-mode", "-v", "true")
	replace(floating, second)
	c.ok(other, "cibadmin", "-M", "-o", "constraints", "-c", "-X", `<constraints><rsc_location id="l" rsc="slow" node="`+node+`" score="INFINITY"/>
<rsc_location id="l2" rsc="vip2" node="`+other+`" score="1"/><rsc_order id="o" first="vip" then="slow"/></constraints>`)
	c.ok(other, "crm_attribute", "-n", "maintenance-mode", "-D")
	c.ok(other, "crm_resource", "--wait")
	c.owned(second, other)

	replace(second, floating)
	c.says(node, []string{"ls", "/run/stopping"})
	c.kill(node)
	c.start(node)
	c.says(other, []string{"crm_resource", "--locate", "-r", "vip2"}, node)
	c.ok(node, "rm", "/run/slow")
	c.owned(second, node)
	c.ownedByOther(floating, "")
}
