package machines

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/lab/vm"
	"github.com/quorate/quorate/pkg/test/seedrow"
)

// bond makes bond0 of both interfaces, of which one carries and the other waits.
const bond = `cd /sys/class/net/bond0/bonding
echo active-backup >mode
echo 100 >miimon
for d in eth0 eth1; do ip link set $d down; echo +$d >slaves; done
ip addr add 172.18.158.$1/24 broadcast + dev bond0
ip link set bond0 up
`

// TestBond: heartbeats and the address go over a bonding interface, and neither notices
// when one of its cables is pulled.
func TestBond(t *testing.T) {
	seedrow.Shows(t, "004-010", "004-022")
	one, two := "alssme_probe3", "alssme_probe4"
	p := newPair(t, couple{names: [2]string{one, two}, net: "172.18.158", addr: "172.18.158.111", script: "mysql", prepare: bond,
		hacf:        "ucast bond0 172.18.158.101\nucast bond0 172.18.158.102\nudpport 694\nauto_failback on\nnode " + one + "\nnode " + two + "\n",
		haresources: one + " IPaddr::172.18.158.111/24/bond0 mysql\n",
		adapt: func(_ int, spec *vm.Spec) {
			spec.Modules = []string{"bonding"}
			spec.Links = []lab.Link{{Name: "eth0", Segment: "public"}, {Name: "eth1", Segment: "public"}}
		}})
	p.served(one)
	p.logged(one, "Link "+two+":bond0 up.")
	if out := p.ok(one, "ip", "addr", "show", "dev", "bond0"); !strings.Contains(out, "172.18.158.111/24") || !strings.Contains(out, "bond0:0") {
		t.Errorf("the address is not on bond0:0:\n%s", out)
	}
	p.step("one cable of the bond is pulled", func() {
		active := strings.TrimSpace(p.ok(one, "cat", "/sys/class/net/bond0/bonding/active_slave"))
		p.must(p.machines[one].Cut(active))
		p.until("the other interface carries", func() (bool, string) {
			now := strings.TrimSpace(p.ok(one, "cat", "/sys/class/net/bond0/bonding/active_slave"))
			return now != "" && now != active, now
		})
		p.served(one)
		if out := p.ok(two, "cl_status", "nodestatus", one); strings.TrimSpace(out) != "active" {
			t.Errorf("%s is %s for %s", one, out, two)
		}
	})
	p.step("the owner loses its power", func() {
		p.must(p.machines[one].Kill())
		p.served(two)
		p.logged(two, "Link "+one+":bond0 dead.")
	})
	p.step("it returns and gets its address back", func() { p.returns(one) })
}
