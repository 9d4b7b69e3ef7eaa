package netwatch

import (
	"strings"
	"testing"

	"github.com/vishvananda/netlink"

	"github.com/quorate/quorate/lrm/lrmcore"
)

func TestParentStandsForAnInterfaceThatAStopRemoves(t *testing.T) {
	for _, c := range []struct {
		name            string
		stopped, byStop bool
		watched         string
	}{{"by a stop", true, true, "front"}, {"by hand", true, false, "mv0"}, {"under its address", false, true, "mv0"}} {
		t.Run(c.name, func(t *testing.T) {
			r := newRig(t) // its interface has no carrier
			child := &netlink.Macvlan{LinkAttrs: netlink.LinkAttrs{Name: "mv0", ParentIndex: r.nic.Attrs().Index}}
			r.must(netlink.LinkAdd(child))
			r.must(netlink.LinkSetUp(child))
			r.delete()
			r.must(netlink.AddrAdd(child, r.address()))
			if r.scan(); c.stopped {
				r.Before(operation("vip", "stop"))
			}
			if c.byStop {
				r.Before(lrmcore.Op{Resource: "vlan", Name: "stop"})
			}
			r.must(netlink.LinkDel(child))
			if r.scan(); !strings.HasPrefix(r.published, c.watched+":") {
				t.Errorf("published %q", r.published)
			}
		})
	}
}
