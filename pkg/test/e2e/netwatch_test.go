package e2e

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

// TestNetwatch: without any monitor, a deleted address returns and an address follows carrier.
func TestNetwatch(t *testing.T) {
	t.Parallel()
	const first, second = "litsha21", "litsha22"
	const base = "node litsha21 litsha22\nkeepalive 500ms\ndeadtime 10\ninitdead 20\nbcast eth1\n"
	for _, mode := range []string{"quorate", "heartbeat", "haresources"} {
		t.Run(mode, func(t *testing.T) {
			if _, err := os.Stat("/usr/lib/ocf/resource.d/heartbeat/IPaddr2"); mode == "heartbeat" && err != nil {
				t.Skip("SKIPPED: resource-agents is not installed")
			}
			t.Parallel()
			c := newCluster(t, first, second)
			for _, n := range c.members() {
				c.write(n, "/etc/ha.d/ha.cf", base+"crm yes\n", 0o600)
				if mode == "haresources" {
					c.write(n, "/etc/ha.d/ha.cf", base+"auto_failback on\n", 0o600)
					c.write(n, "/etc/ha.d/haresources", fmt.Sprintf("%s %s/24/eth0\n", first, floating), 0o600)
				}
			}
			c.form()
			if mode != "haresources" {
				c.replace(first, fmt.Sprintf(`<configuration>%s<resources><primitive id="vip" class="ocf" provider="%s" type="IPaddr2">
<instance_attributes id="p"><nvpair id="ip" name="ip" value="%s"/></instance_attributes></primitive></resources>
<constraints><rsc_location id="l" rsc="vip" node="%s" score="INFINITY"/></constraints></configuration>`, executorOptions, mode, floating, first))
			}
			c.says(second, []string{"crm_mon", "-1"}, "Started "+first)
			c.beats(first, 2)
			s := c.lab.NewSampler(floating, 2*time.Millisecond)
			defer s.Stop()
			do := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}

			c.ok(first, "ip", "addr", "del", floating.String()+"/24", "dev", "eth0")
			c.owned(floating, first)
			c.logged(first, "has been restored")

			if mode == "quorate" {
				const mac = "02:00:00:00:77:77"
				c.ok("litrout71", "ping", "-c1", "-W20", floating.String())
				c.ok(first, "ip", "link", "set", "eth0", "address", mac)
				c.says("litrout71", []string{"ip", "neighbour", "show", floating.String()}, mac)
			}

			pulled := time.Now()
			do(c.nodes[first].Cut("eth0"))
			c.owned(floating, second)
			t.Logf("cable pulled at %v; owners: %v", pulled, s.History())
			if mode != "haresources" {
				c.says(second, []string{"quorate", "why", "vip"}, "no carrier on eth0")
			}

			if mode == "quorate" {
				c.ok(second, "quorate", "resource", "add", "app", "Dummy", "--with", "vip", "--after", "vip")
				calls := func() string {
					c.ok(second, "crm_resource", "--wait")
					return c.sh(second, `cibadmin -Q --xpath "//node_state[@uname='`+second+`']//lrm_rsc_op[@id='app_last_0']" | grep -o 'call-id="[0-9]*"'`).out
				}
				before := calls()
				c.stop(first)
				c.start(first)
				c.says(second, []string{"crm_attribute", "-N", first, "-l", "reboot", "-n", "no-carrier", "-G"}, "eth0:lost")
				if after := calls(); after != before || after == "" {
					t.Errorf("a node without carrier has joined; the service's last operation was %q and is %q", before, after)
				}
			}

			do(c.nodes[second].Cut("eth0"))
			c.says(first, []string{"crm_attribute", "-N", second, "-l", "reboot", "-n", "no-carrier", "-G"}, "eth0:lost")
			c.ok(first, "crm_resource", "--wait")
			c.owned(floating, second)

			do(c.nodes[first].Mend("eth0"))
			c.owned(floating, first)
			if status := c.ok(first, "crm_mon", "-1", "-f"); strings.Contains(status, "fail-count") {
				t.Error(status)
			}
			neverTwice(t, s)
		})
	}
}

// TestInterfaceAsAResource: its parent's carrier counts before it exists, and it can stop without carrier.
func TestInterfaceAsAResource(t *testing.T) {
	if _, err := os.Stat("/usr/lib/ocf/resource.d/heartbeat/iface-macvlan"); err != nil {
		t.Skip("SKIPPED: resource-agents is not installed")
	}
	t.Parallel()
	const first, second = "litsha21", "litsha22"
	c := newCluster(t, first, second)
	for _, n := range c.members() {
		c.write(n, "/etc/ha.d/ha.cf", "node litsha21 litsha22\nkeepalive 500ms\ndeadtime 10\ninitdead 20\nbcast eth1\ncrm yes\n", 0o600)
	}
	c.form()
	c.replace(first, fmt.Sprintf(`<configuration>%s<resources><group id="g">
<primitive id="mv" class="ocf" provider="heartbeat" type="iface-macvlan"><instance_attributes id="m">
<nvpair id="device" name="device" value="eth0"/><nvpair id="name" name="name" value="mv0"/></instance_attributes></primitive>
<primitive id="vip" class="ocf" provider="quorate" type="IPaddr2"><instance_attributes id="p">
<nvpair id="ip" name="ip" value="%s"/><nvpair id="nic" name="nic" value="mv0"/><nvpair id="mask" name="cidr_netmask" value="32"/></instance_attributes></primitive>
</group></resources><constraints><rsc_location id="l" rsc="g" node="%s" score="100"/></constraints></configuration>`, executorOptions, floating, first))
	c.owned(floating, first)

	must(t, c.nodes[second].Cut("eth0"))
	c.says(first, []string{"crm_attribute", "-N", second, "-l", "reboot", "-n", "no-carrier", "-G"}, "eth0:lost")
	must(t, c.nodes[second].Mend("eth0"))
	must(t, c.nodes[first].Cut("eth0"))
	c.owned(floating, second)
	c.expectExit(first, 1, "ip link show mv0")
}
