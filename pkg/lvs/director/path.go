package director

import (
	"fmt"
	"net"
	"net/netip"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/lvs/ipvs"
)

// path is how packets reach some real servers of a service.
type path struct {
	// link leads to the servers, front to the virtual address. They are names of
	// interfaces; "" stands for this machine or for no route.
	link, front string
	// family is "ipv4" or "ipv6" if the packets need forwarding.
	family string
	// routesRequests says that requests are forwarded like replies. IPVS takes them as local.
	routesRequests bool
}

// routeCache remembers what [routeTo] has found: a change of one service must not cost a
// question to the kernel for every server of all others.
type routeCache map[netip.Addr]route

type route struct {
	link  string
	local bool
}

func (known routeCache) to(a netip.Addr) (link string, local bool) {
	r, ok := known[a]
	if !ok {
		r.link, r.local = routeTo(a)
		known[a] = r
	}
	return r.link, r.local
}

func (known routeCache) pathTo(virtual netip.Addr, d ipvs.Destination, isIPVS bool) (p path) {
	link, local := known.to(d.Addr.Addr())
	if local {
		return p
	}
	if p.link = link; isIPVS && d.Forward != ipvs.Masq {
		return p
	}
	if p.family = "ipv4"; d.Addr.Addr().Is6() {
		p.family = "ipv6"
	}
	p.front, _ = known.to(virtual)
	p.routesRequests = !isIPVS
	return p
}

// routeTo returns the interface that leads to an address, or that has it if it is local.
func routeTo(a netip.Addr) (link string, local bool) {
	if !a.IsValid() { // a firewall mark
		return "", false
	}
	routes, err := netlink.RouteGet(a.AsSlice())
	if local = err == nil && len(routes) > 0 && routes[0].Type == unix.RTN_LOCAL; local {
		routes, err = netlink.RouteGetWithOptions(a.AsSlice(), &netlink.RouteGetOptions{FIBMatch: true})
	}
	if err == nil && len(routes) > 0 {
		if l, err := netlink.LinkByIndex(routes[0].LinkIndex); err == nil && l.Attrs().Flags&net.FlagLoopback == 0 {
			link = l.Attrs().Name
		}
	}
	return link, local
}

// forwarding returns the settings of single interfaces that the path needs. IPv4 forwards a
// packet by the setting of the interface that received it, which network managers reset.
func (p path) forwarding() (out []ipvs.Setting) {
	links := []string{p.link}
	if p.routesRequests && p.front != p.link {
		links = append(links, p.front)
	}
	for _, name := range links {
		if name != "" && p.family == "ipv4" {
			out = append(out, ipvs.Setting{Name: "net/ipv4/conf/" + name + "/forwarding", Value: "1", Why: "packets that arrive there pass through this node"})
		}
	}
	return out
}

// causesRedirects reports whether the kernel would tell IPv6 servers to bypass this node.
func (p path) causesRedirects() bool { return p.family == "ipv6" && p.link != "" && p.link == p.front }

// obstacle says why packets cannot take the path, or returns "".
func (p path) obstacle() string {
	switch {
	case p.family == "ipv4" && enabled("net/ipv4/ip_forward") == nil && enabled("net/ipv4/conf/*/forwarding") == nil:
		return "IP forwarding is off (sysctl -w net.ipv4.ip_forward=1)"
	case p.family == "ipv6" && enabled("net/ipv6/conf/all/forwarding") == nil:
		return "IPv6 forwarding is off (sysctl -w net.ipv6.conf.all.forwarding=1)"
	}
	for _, s := range p.forwarding() {
		if ok, err := s.Holds(); err == nil && !ok {
			return fmt.Sprintf("IP forwarding is off on one interface (sysctl -w %s=1)", s.Name)
		}
	}
	if link, err := net.InterfaceByName(p.link); err == nil && link.Flags&net.FlagRunning == 0 {
		return link.Name + ", which leads to the real servers, has no carrier"
	}
	return ""
}
