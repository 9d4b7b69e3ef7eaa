package e2e

import (
	"context"
	"net/netip"
	"path/filepath"
	"slices"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/test/lab"
)

// The rows of Debian's IPaddr2. A node counts as a writer while its kernel has the
// address on the public interface.

// hangingIP replaces the program ip with one that hangs when it shall remove an address
// from the public interface.
const hangingIP = `cp /bin/ip /lab/ip
printf '#!/bin/sh\ncase "$*" in *"addr del"*eth0*) sleep 100 ;; esac\nexec /lab/ip "$@"\n' >/lab/hanging-ip
chmod +x /lab/hanging-ip; mount --bind /lab/hanging-ip /bin/ip
`

// The nodes are real servers too, so all have the address on their loopback device. It
// has the default deadline.
func installLVSAddress(c *tableCluster, id string) tableService {
	c.everywhere("echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore; ip addr add " + floating.String() + "/32 dev lo")
	return c.addressService(tablePrimitive{id: id, agent: "ocf:heartbeat:IPaddr2",
		params: []string{"ip=" + floating.String(), "cidr_netmask=24", "nic=eth0", "lvs_support=true", "iflabel=lvs"}}.xml(), floating)
}

// The second instance has another address than its parameters name.
func installClonedAddress(c *tableCluster, id string) tableService {
	first := netip.MustParseAddr("192.168.71.100")
	address := tablePrimitive{id: id, agent: "ocf:heartbeat:IPaddr2",
		params: []string{"ip=" + first.String(), "cidr_netmask=24", "nic=eth0", "unique_clone_address=true"}}
	return c.addressService(address.cloneXML("globally-unique=true", "clone-max=2", "clone-node-max=2", c.releaseTimeout()), first, first.Next())
}

func (c *tableCluster) addressService(xml string, addresses ...netip.Addr) tableService {
	if c.stop == slowStop {
		c.ok(holder, "sh", "-ec", hangingIP)
	}
	s := tableService{xml: xml, address: true}
	for _, addr := range addresses {
		s.writers = append(s.writers, c.watch(func(_ context.Context, n *lab.Node) bool { return hasPublicAddress(n, addr) }))
	}
	return s
}

// hasPublicAddress differs from the lab's sampler in ignoring the loopback device. A node
// that cannot be asked is down.
func hasPublicAddress(n *lab.Node, addr netip.Addr) bool {
	root, err := n.Root()
	if err != nil {
		return false
	}
	ns, err := netns.GetFromPath(filepath.Join(filepath.Dir(root), "ns/net"))
	if err != nil {
		return false
	}
	defer ns.Close()
	h, err := netlink.NewHandleAt(ns, unix.NETLINK_ROUTE)
	if err != nil {
		return false
	}
	defer h.Close()
	link, err := h.LinkByName("eth0")
	if err != nil {
		return false
	}
	all, _ := h.AddrList(link, netlink.FAMILY_V4) // an interrupted list is still true in what it has
	return slices.ContainsFunc(all, func(a netlink.Addr) bool { return a.IP.Equal(addr.AsSlice()) })
}
