package machines

import (
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/lab/vm"
	"github.com/quorate/quorate/pkg/test/seedrow"
)

// newSerialPair is a pair with a serial cable between its machines.
func newSerialPair(t *testing.T, c couple) (*pair, *lab.Serial) {
	cable, err := lab.NewSerial(19200)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cable.Close)
	c.adapt = func(i int, spec *vm.Spec) { spec.Serial = []string{cable.Ends[i]} }
	return newPair(t, c), cable
}

// TestSerialAlone: two machines whose heartbeats go over a real serial port and
// nothing else.
func TestSerialAlone(t *testing.T) {
	seedrow.Shows(t, "001-001", "001-002")
	one, two := "wuyfcentos1.localdomain", "wuyfcentos2.localdomain"
	p, _ := newSerialPair(t, couple{names: [2]string{one, two}, net: "192.168.2", addr: "192.168.2.100", script: "httpd",
		hacf: "baud 19200\nserial /dev/ttyS0\nauto_failback on\nautojoin none\nnode " + one + "\nnode " + two + "\n", haresources: one + " 192.168.2.100 httpd\n"})
	p.served(one)
	p.logged(one, "Link "+two+":/dev/ttyS0 up.")
	p.step("the owner loses its power", func() {
		if err := p.machines[one].Kill(); err != nil {
			t.Fatal(err)
		}
		p.served(two)
		p.logged(two, "Link "+one+":/dev/ttyS0 dead.")
	})
	p.step("it returns and gets its address back", func() { p.returns(one) })
}

// TestSerialAndLAN: with a serial cable and a network either may fail and nothing
// moves.
func TestSerialAndLAN(t *testing.T) {
	seedrow.Shows(t, "002-031")
	p, cable := newSerialPair(t, couple{names: [2]string{"slave5", "slave6"}, net: "192.168.10", addr: "192.168.10.51", script: "slapd",
		hacf: "baud 19200\nserial /dev/ttyS0\nudpport 694\nudp eth1\nauto_failback on\nnode slave5\nnode slave6\n", haresources: "slave6 192.168.10.51 slapd\n"})
	p.served("slave6")
	p.logged("slave6", "Link slave5:/dev/ttyS0 up.")
	p.logged("slave6", "Link slave5:eth1 up.")
	for _, x := range []struct {
		link      string
		cut, mend func()
	}{
		{"/dev/ttyS0", cable.Cut, cable.Mend},
		{"eth1", func() { p.must(p.machines["slave6"].Cut("eth1")) }, func() { p.must(p.machines["slave6"].Mend("eth1")) }},
	} {
		p.step(x.link+" alone fails", func() {
			x.cut()
			p.logged("slave5", "Link slave6:"+x.link+" dead.")
			p.served("slave6")
			if b, _ := os.ReadFile(p.daemons["slave5"].(*vm.Process).Log); strings.Contains(string(b), "node slave6: is dead") {
				t.Error("one link fails and the node counts as dead")
			}
			x.mend()
			p.says("slave5", "up\n", "cl_status", "hblinkstatus", "slave6", x.link)
		})
	}
	p.step("the primary loses its power", func() {
		p.must(p.machines["slave6"].Kill())
		p.served("slave5")
	})
	p.step("it returns", func() { p.returns("slave6") })
}
