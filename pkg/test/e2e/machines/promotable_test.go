package machines

import (
	"slices"
	"strings"
	"testing"
)

// promotable is a configuration whose file system, address and service are where r0 is
// promoted. A start of DRBD takes an emulated machine on a busy computer longer than the
// usual 20 s.
const promotable = `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o-s" name="stonith-enabled" value="false"/><nvpair id="o-q" name="no-quorum-policy" value="ignore"/></cluster_property_set></crm_config>
<nodes/>
<resources>
<clone id="mirror"><meta_attributes id="m"><nvpair id="m-p" name="promotable" value="true"/><nvpair id="m-n" name="notify" value="true"/></meta_attributes>
<primitive id="r0" class="ocf" provider="quorate" type="drbd"><instance_attributes id="r"><nvpair id="r-r" name="drbd_resource" value="r0"/></instance_attributes>
<operations><op id="r-p" name="monitor" role="Promoted" interval="10s" timeout="60s"/><op id="r-u" name="monitor" role="Unpromoted" interval="11s" timeout="60s"/></operations></primitive></clone>
<group id="web"><meta_attributes id="w"><nvpair id="w-s" name="resource-stickiness" value="100"/></meta_attributes>
<primitive id="data" class="ocf" provider="quorate" type="Filesystem"><instance_attributes id="d"><nvpair id="d-d" name="device" value="/dev/drbd1"/><nvpair id="d-m" name="directory" value="/data"/><nvpair id="d-f" name="fstype" value="ext4"/></instance_attributes></primitive>
<primitive id="ip" class="ocf" provider="quorate" type="IPaddr2"><instance_attributes id="i"><nvpair id="i-i" name="ip" value="192.168.21.107"/></instance_attributes></primitive>
<primitive id="www" class="lsb" type="www"/></group>
</resources>
<constraints><rsc_colocation id="c" rsc="web" with-rsc="mirror" with-rsc-role="Promoted" score="INFINITY"/><rsc_order id="s" first="mirror" first-action="promote" then="web" then-action="start"/>
<rsc_location id="home" rsc="mirror" role="Promoted" node="alpha" score="50"/></constraints>
<op_defaults><meta_attributes id="od"><nvpair id="od-t" name="timeout" value="120s"/></meta_attributes></op_defaults>
</configuration><status/></cib>
`

// TestDRBDPromotable: the agent drbd on real DRBD.
func TestDRBDPromotable(t *testing.T) {
	p := newPair(t, mirrored(couple{names: [2]string{"alpha", "beta"}, net: "192.168.21", addr: "192.168.21.107", script: "www",
		hacf: "bcast eth1\nnode alpha beta\ncrm yes\n", cib: promotable}))
	p.survives()
	p.step("a planned move", func() {
		owner := p.names[slices.IndexFunc(p.names[:], func(n string) bool { return strings.Contains(p.ok(n, "cat", "/proc/mounts"), " /data ") })]
		other := p.names[1-slices.Index(p.names[:], owner)]
		p.ok(owner, "crm_standby", "-N", owner, "-v", "on")
		p.served(other)
		p.until("DRBD is stopped on "+owner, func() (bool, string) {
			out := p.ok(owner, "drbdsetup", "events2", "--now", "r0")
			return out == "exists -\n", out
		})
	})
}
