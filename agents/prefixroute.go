package agents

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// prefixRoute is the route that the kernel adds with an IPv6 address. All addresses of
// a subnet on one interface share it.
type prefixRoute struct {
	subnet netip.Prefix
	index  int
	metric uint32
}

func (a *kernelAddr) prefixRoute() (r prefixRoute, ok bool) {
	const defaultMetric = 256
	r = prefixRoute{netip.PrefixFrom(a.ip, a.bits).Masked(), a.index, cmp.Or(a.metric, defaultMetric)}
	return r, a.ip.Is6() && a.flags&unix.IFA_F_NOPREFIXROUTE == 0
}

// keepPrefixRoutes follows a change of the lifetimes of IPv6 addresses. The kernel copies
// an address's lifetime to its prefix route, so the node would lose its own subnet soon
// after a floating address left. Each route gets the longest lifetime of its addresses.
func keepPrefixRoutes(changed []kernelAddr) error {
	shortest, longest := map[prefixRoute]uint32{}, map[prefixRoute]uint32{}
	for i := range changed {
		if r, ok := changed[i].prefixRoute(); ok {
			shortest[r] = forever
		}
	}
	if len(shortest) == 0 {
		return nil
	}
	err := scanAddrs(netlink.FAMILY_V6, func(a kernelAddr) {
		if r, ok := a.prefixRoute(); ok && shortest[r] > 0 {
			shortest[r], longest[r] = min(shortest[r], max(a.valid, 1)), max(longest[r], a.valid)
		}
	})
	for r, seconds := range longest {
		if seconds > shortest[r] {
			err = errors.Join(err, r.extend(seconds))
		}
	}
	return err
}

// extend adds the route again: the kernel answers EEXIST, and takes over the new expiry.
func (r prefixRoute) extend(seconds uint32) error {
	req := nl.NewNetlinkRequest(unix.RTM_NEWROUTE, unix.NLM_F_CREATE|unix.NLM_F_ACK)
	msg := nl.NewRtMsg()
	msg.Family, msg.Dst_len, msg.Protocol = unix.AF_INET6, uint8(r.subnet.Bits()), unix.RTPROT_KERNEL
	req.AddData(msg)
	req.AddData(nl.NewRtAttr(unix.RTA_DST, r.subnet.Addr().AsSlice()))
	req.AddData(nl.NewRtAttr(unix.RTA_OIF, nl.Uint32Attr(uint32(r.index))))
	req.AddData(nl.NewRtAttr(unix.RTA_PRIORITY, nl.Uint32Attr(r.metric)))
	req.AddData(nl.NewRtAttr(unix.RTA_EXPIRES, nl.Uint32Attr(seconds)))
	if l, err := netlink.LinkByIndex(r.index); err == nil {
		if vrf, ok := l.Attrs().Slave.(*netlink.VrfSlave); ok {
			req.AddData(nl.NewRtAttr(unix.RTA_TABLE, nl.Uint32Attr(vrf.Table)))
		}
	}
	if _, err := req.Execute(unix.NETLINK_ROUTE, 0); err != nil && !errors.Is(err, unix.EEXIST) && !errors.Is(err, unix.ENETDOWN) {
		return fmt.Errorf("lifetime of the route to %s: %w", r.subnet, err)
	}
	return nil
}
