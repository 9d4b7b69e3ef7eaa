package link

import (
	"testing"

	"github.com/quorate/quorate/ccm"
)

// A bridge drops oversized frames without any ICMP.
func TestSmallPathMTU(t *testing.T) {
	t.Parallel()
	l := newLab(t, 2, 1)
	l.sh("ip -n %ssw link set p1-0 mtu 1280", l.prefix)
	a, b := l.start(l.config(1)), l.start(l.config(2))
	whole(t, []*node{a, b}, "eth0")
	send(t, a, b, ccm.Bulk, pattern(200_000, 1))
	send(t, b, a, ccm.Control, pattern(200_000, 2))
}

func TestInterfaceAppearsLateUnderAnAltname(t *testing.T) {
	t.Parallel()
	const altname = "enp175s0f1npf1vf12"
	l := newLab(t, 2, 1)
	l.sh("ip -n %s link del eth0", l.ns(2))
	first, second := l.config(1), l.config(2)
	first.Media = []Medium{{Kind: "bcast", Iface: "eth0", Port: 694}}
	second.Media = []Medium{{Kind: "bcast", Iface: altname, Port: 694}}
	a, b := l.start(first), l.start(second)
	for range 2 { // the second time it is recreated
		l.wire(2, 0)
		l.sh("ip -n %s link property add dev eth0 altname %s", l.ns(2), altname)
		eventually(t, "the link is up", func() bool { return a.up("node2", "eth0") && b.up("node1", altname) })
		l.sh("ip -n %s link del eth0", l.ns(2))
		eventually(t, "the link is down", func() bool { return !a.up("node2", "eth0") })
	}
}
