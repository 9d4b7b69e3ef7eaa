package readiness

import (
	"context"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/pkg/finding"
)

// These bound what a status carries of the network.
const (
	maxLinks  = 32
	maxRoutes = 200
	// maxRouteText is the size of the kernel's list at some thousand routes. A router's full table takes seconds to read.
	maxRouteText = 1 << 19
)

// describeNetwork notes what is to be compared with the nodes that have the floating addresses.
func (r *round) describeNetwork(ctx context.Context) (n finding.Network) {
	floating, exempt := r.floating(), r.besideUnknown()
	families := map[int]bool{}
	for _, rsc := range r.resources {
		if !rsc.address.IsValid() || !rsc.candidate || rsc.disabled || r.Offline {
			continue
		}
		if exempt[rsc] {
			n.Exempt = append(n.Exempt, rsc.id)
		}
		families[familyOf(rsc.address)] = true
		nic := agents.InterfaceOf(rsc.op.Params)
		if n.Toward(rsc.address, nic) == nil && len(n.Links) < maxLinks {
			if l := r.host.toward(rsc.address, nic); l != nil && n.Toward(netip.Addr{}, l.Name) == nil {
				n.Links = append(n.Links, l.describe())
			}
		}
	}
	if len(n.Links) == 0 {
		return finding.Network{}
	}
	for _, l := range r.host.links {
		for _, p := range l.addresses {
			if ip := p.Addr(); ip.IsGlobalUnicast() && !floating[ip] && len(n.Own) < maxRoutes {
				n.Own = append(n.Own, ip)
			}
		}
	}
	n.AllRoutes = true
	for _, family := range []int{unix.AF_INET, unix.AF_INET6} {
		if families[family] {
			routes, all := r.routes(family)
			n.Routes, n.AllRoutes = append(n.Routes, routes...), n.AllRoutes && all
		}
	}
	n.NAT = r.describeNAT(ctx)
	return n
}

func familyOf(ip netip.Addr) int {
	if ip.Is4() {
		return unix.AF_INET
	}
	return unix.AF_INET6
}

func (p *plan) floating() map[netip.Addr]bool {
	out := map[netip.Addr]bool{}
	for _, r := range p.resources {
		if r.address.IsValid() {
			out[r.address] = true
		}
	}
	return out
}

// besideUnknown returns the resources that move with an agent or a notify program of unknown effect.
func (p *plan) besideUnknown() map[*resource]bool {
	out := map[*resource]bool{}
	for _, r := range p.resources {
		out[r] = r.opaque() && r.op.Class != "systemd"
		for name := range r.op.Params {
			out[r] = out[r] || strings.HasPrefix(name, "CRM_meta_notify.")
		}
	}
	for changed := true; changed; {
		changed = false
		for _, r := range p.resources {
			for _, o := range slices.Concat(r.with, r.needs) {
				if out[r] != out[o] {
					out[r], out[o], changed = true, true, true
				}
			}
		}
	}
	return out
}

func (l *link) describe() finding.Link {
	out := finding.Link{Name: l.Name, MTU: l.MTU, Silent: l.silent, Sysctls: map[string]int{}}
	for _, p := range l.addresses {
		if !p.IsSingleIP() && !slices.Contains(out.Subnets, p.Masked()) && len(out.Subnets) < maxLinks {
			out.Subnets = append(out.Subnets, p.Masked())
		}
	}
	own := "ipv4/conf/" + l.Name
	// Of two files, the higher value is in effect.
	for name, files := range map[string][]string{
		"rp_filter": {"ipv4/conf/all/rp_filter", own + "/rp_filter"}, "arp_ignore": {"ipv4/conf/all/arp_ignore", own + "/arp_ignore"},
		"ip_forward": {own + "/forwarding"}, "ip_nonlocal_bind": {"ipv4/ip_nonlocal_bind"},
		"ipv6.forwarding": {"ipv6/conf/all/forwarding"}, "ipv6.ip_nonlocal_bind": {"ipv6/ip_nonlocal_bind"},
	} {
		for _, file := range files {
			text, _ := os.ReadFile("/proc/sys/net/" + file)
			if value, _ := strconv.Atoi(strings.TrimSpace(string(text))); value > out.Sysctls[name] {
				out.Sysctls[name] = value
			}
		}
	}
	return out
}

// routes lists the routes of a family, or returns false if they are too many or cannot be read.
func (r *round) routes(family int) (out []finding.Route, all bool) {
	f, err := os.Open(map[int]string{unix.AF_INET: "/proc/net/route", unix.AF_INET6: "/proc/net/ipv6_route"}[family])
	if err != nil {
		return nil, false
	}
	defer f.Close()
	if _, err := io.CopyN(io.Discard, f, maxRouteText); err != io.EOF {
		return nil, false
	}
	rules, err := netlink.RuleList(family)
	if err != nil && err != unix.EOPNOTSUPP && err != unix.EAFNOSUPPORT { // of a kernel without policy routing
		return nil, false
	}
	selectors := map[int][]finding.Route{unix.RT_TABLE_MAIN: {{}}}
	for _, rule := range rules {
		if rule.Table != unix.RT_TABLE_MAIN && rule.Table != unix.RT_TABLE_LOCAL && !rule.Invert && rule.IifName == "" && rule.OifName == "" {
			selectors[rule.Table] = append(selectors[rule.Table], finding.Route{From: prefixOf(rule.Src), Mark: rule.Mark})
		}
	}
	names, made := map[int]string{}, r.routedByCluster()
	for _, l := range r.host.links {
		names[l.Index] = l.Name
	}
	err = netlink.RouteListFilteredIter(family, &netlink.Route{}, netlink.RT_FILTER_TABLE, func(k netlink.Route) bool {
		to := prefixOf(k.Dst)
		if k.Type != unix.RTN_UNICAST || !to.IsValid() || made[to] || to.Addr().IsLinkLocalUnicast() || k.Protocol == unix.RTPROT_KERNEL && to.IsSingleIP() {
			return true
		}
		if len(k.MultiPath) > 0 {
			k.LinkIndex, k.Gw = k.MultiPath[0].LinkIndex, k.MultiPath[0].Gw
		}
		via, _ := netip.AddrFromSlice(k.Gw)
		for _, route := range selectors[k.Table] {
			route.To, route.Via, route.Link = to, via.Unmap(), names[k.LinkIndex]
			route.Learned = !slices.Contains([]netlink.RouteProtocol{unix.RTPROT_BOOT, unix.RTPROT_STATIC}, k.Protocol)
			out = append(out, route)
		}
		return len(out) <= maxRoutes
	})
	if err != nil || len(out) > maxRoutes {
		return nil, false
	}
	return out, true
}

func prefixOf(n *net.IPNet) netip.Prefix {
	if n == nil {
		return netip.Prefix{}
	}
	p, _ := netip.ParsePrefix(n.String())
	return p
}

// routedByCluster returns the destinations of the Route resources.
func (p *plan) routedByCluster() map[netip.Prefix]bool {
	out := map[netip.Prefix]bool{}
	for _, r := range p.resources {
		if r.op.Type != "Route" {
			continue
		}
		to := r.op.Params["destination"]
		if network, err := netip.ParsePrefix(to); err == nil {
			out[network.Masked()] = true
		} else if ip, err := netip.ParseAddr(to); err == nil {
			out[netip.PrefixFrom(ip, ip.BitLen())] = true
		} else {
			out[netip.PrefixFrom(netip.IPv4Unspecified(), 0)], out[netip.PrefixFrom(netip.IPv6Unspecified(), 0)] = true, true
		}
	}
	return out
}

// foreignSubnets warns of the IPv4 addresses here that bring a subnet of their own to an interface which
// has another, unless a router or a neighbor shows that the subnet exists. Such an address is usually mistyped.
func (r *round) foreignSubnets(n finding.Network) (out finding.List) {
	floating := r.floating()
	var known []netip.Addr
	asked := false
	for _, rsc := range r.resources {
		if !rsc.address.Is4() || !rsc.provides || !n.AllRoutes || rsc.exempt() {
			continue
		}
		l, set := r.host.holder(rsc.address)
		if l == nil || set.IsSingleIP() {
			continue
		}
		own := slices.IndexFunc(l.addresses, func(p netip.Prefix) bool { return p.Addr().Is4() && !floating[p.Addr()] })
		if own < 0 || slices.ContainsFunc(n.Own, set.Contains) || slices.ContainsFunc(l.addresses, func(p netip.Prefix) bool { return !floating[p.Addr()] && p.Overlaps(set) }) {
			continue
		}
		if !asked {
			known, asked = r.neighbors(n), true
		}
		if !slices.ContainsFunc(known, func(ip netip.Addr) bool { return set.Contains(ip) && !floating[ip] }) {
			out = append(out, finding.ForeignSubnet.New(rsc.id, r.Node, rsc.address.String(), l.Name, l.addresses[own].Masked().String(), set.Masked().String()))
		}
	}
	return out
}

// neighbors returns the routers of this node and of the cluster, and the machines that have answered ARP.
func (r *round) neighbors(n finding.Network) (out []netip.Addr) {
	for _, route := range n.Routes {
		out = append(out, route.Via)
	}
	for _, rsc := range r.resources {
		if via, err := netip.ParseAddr(rsc.op.Params["gateway"]); err == nil {
			out = append(out, via)
		}
	}
	table, _ := netlink.NeighList(0, unix.AF_INET)
	for _, entry := range table {
		if ip, ok := netip.AddrFromSlice(entry.IP); ok && len(entry.HardwareAddr) > 0 && entry.State&unix.NUD_NOARP == 0 {
			out = append(out, ip.Unmap())
		}
	}
	return out
}
