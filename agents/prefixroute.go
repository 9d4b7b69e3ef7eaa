package agents

import (
	"errors"
	"fmt"
	"hash/crc32"
	"net/netip"
	"time"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// floatingMetric is that of the route to a floating address's subnet. It is worse than any that
// a network manager gives, so the route counts only where the node has none of its own.
const floatingMetric = 30000

// addAddress is [putAddress] with a route to the subnet that gives way to the node's own.
func addAddress(a *kernelAddr, seconds int) error {
	if a.flags&unix.IFA_F_NOPREFIXROUTE != 0 || a.bits == a.ip.BitLen() || a.peer.IsValid() || a.metric != 0 && a.metric != floatingMetric {
		return putAddress(a, seconds)
	}
	shortest := a.bits + 1 // among the subnets of the interface that contain the address
	err := scanAddrs(family(a.ip), func(o kernelAddr) {
		if o.index == a.index && o.ip != a.ip && netip.PrefixFrom(o.ip, o.bits).Contains(a.ip) {
			shortest = min(shortest, o.bits)
		}
	})
	if err != nil {
		return err
	}
	a.metric = floatingMetric
	// A longer prefix would win with any metric, and a secondary IPv4 address brings no route.
	if shortest < a.bits || shortest == a.bits && a.ip.Is4() {
		a.metric = 0
	}
	if shortest < a.bits || a.ip.Is6() {
		a.flags |= unix.IFA_F_NOPREFIXROUTE
	}
	return putAddress(a, seconds)
}

// hasRoute tells that this package keeps the route to the address's subnet. For IPv6 the kernel's
// will not do: it takes the node's route to that subnet for the address's, and so replaces it or
// lets it expire. Nor does it name a source, without which a deprecated address is not chosen even there.
func (a *kernelAddr) hasRoute() bool {
	return a.ip.Is6() && a.metric == floatingMetric && a.flags&unix.IFA_F_NOPREFIXROUTE != 0
}

// routeRequest names the route. Each address needs a metric of its own, or the kernel would merge their routes.
func (a *kernelAddr) routeRequest(kind, flags int) *nl.NetlinkRequest {
	req, index := nl.NewNetlinkRequest(kind, flags|unix.NLM_F_ACK), nl.Uint32Attr(uint32(a.index))
	req.Sockets = a.shared.sockets
	msg := nl.NewRtMsg()
	msg.Family, msg.Dst_len, msg.Protocol = unix.AF_INET6, uint8(a.bits), unix.RTPROT_KERNEL
	req.AddData(msg)
	req.AddData(nl.NewRtAttr(unix.RTA_DST, netip.PrefixFrom(a.ip, a.bits).Masked().Addr().AsSlice()))
	req.AddData(nl.NewRtAttr(unix.RTA_OIF, index))
	req.AddData(nl.NewRtAttr(unix.RTA_PRIORITY, nl.Uint32Attr(floatingMetric+crc32.ChecksumIEEE(append(a.ip.AsSlice(), index...))>>2)))
	if table := a.shared.vrfTable(a.index); table != 0 {
		req.AddData(nl.NewRtAttr(unix.RTA_TABLE, nl.Uint32Attr(table)))
	}
	return req
}

// putRoute adds or renews the route, with the lifetime of the address.
func (a *kernelAddr) putRoute(life uint32) error {
	if !a.hasRoute() {
		return nil
	}
	put := func(source bool) error {
		req := a.routeRequest(unix.RTM_NEWROUTE, unix.NLM_F_CREATE|unix.NLM_F_REPLACE)
		req.AddData(nl.NewRtAttr(unix.RTA_EXPIRES, nl.Uint32Attr(life)))
		if source {
			req.AddData(nl.NewRtAttr(unix.RTA_PREFSRC, a.ip.AsSlice()))
		}
		_, err := req.Execute(unix.NETLINK_ROUTE, 0)
		return err
	}
	// A tentative address is refused as a source, and even one without duplicate address detection is so for a moment.
	err := put(true)
	for tries := 0; errors.Is(err, unix.EINVAL) && a.flags&unix.IFA_F_TENTATIVE == 0 && tries < 50; tries++ {
		time.Sleep(time.Millisecond)
		err = put(true)
	}
	if errors.Is(err, unix.EINVAL) { // the next renewal adds it
		err = put(false)
	}
	if err != nil && !errors.Is(err, unix.ENETDOWN) {
		return fmt.Errorf("route to the subnet of %s: %w", a.ip, err)
	}
	return nil
}

// dropRoute removes the route, which outlasts its source.
func (a *kernelAddr) dropRoute() error {
	if !a.hasRoute() {
		return nil
	}
	if _, err := a.routeRequest(unix.RTM_DELROUTE, 0).Execute(unix.NETLINK_ROUTE, 0); err != nil && !errors.Is(err, unix.ESRCH) {
		return fmt.Errorf("removing the route to the subnet of %s: %w", a.ip, err)
	}
	return nil
}
