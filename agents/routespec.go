package agents

import (
	"bufio"
	"fmt"
	"math"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// routeSpec is the route that a Route resource wants. Its interfaces are still names.
type routeSpec struct {
	route netlink.Route
	hops  []nextHop
}

// nextHop is one way to the destination.
type nextHop struct {
	gateway netip.Addr
	device  string
	weight  int
	onlink  bool
}

// The names by which ip-route(8) knows types, scopes and protocols of routes.
var (
	routeTypes  = map[string]int{"unicast": unix.RTN_UNICAST, "blackhole": unix.RTN_BLACKHOLE, "unreachable": unix.RTN_UNREACHABLE, "prohibit": unix.RTN_PROHIBIT, "throw": unix.RTN_THROW}
	routeScopes = map[string]int{"global": unix.RT_SCOPE_UNIVERSE, "universe": unix.RT_SCOPE_UNIVERSE, "site": unix.RT_SCOPE_SITE, "link": unix.RT_SCOPE_LINK, "host": unix.RT_SCOPE_HOST}
	protocols   = map[string]int{"kernel": unix.RTPROT_KERNEL, "boot": unix.RTPROT_BOOT, "static": unix.RTPROT_STATIC, "ra": unix.RTPROT_RA, "dhcp": unix.RTPROT_DHCP,
		"zebra": unix.RTPROT_ZEBRA, "bird": unix.RTPROT_BIRD, "keepalived": unix.RTPROT_KEEPALIVED}
)

// namedByte reads a parameter that is one of the names or a number up to 255.
func namedByte(c *request, param string, names map[string]int, examples string) (int, error) {
	v := c.str(param)
	if n, ok := names[v]; ok || v == "" {
		return n, nil
	}
	n, err := strconv.ParseUint(v, 0, 8)
	if err != nil {
		return 0, badSpec("%s=%q is not %sa number from 0 to 255", param, v, examples)
	}
	return int(n), nil
}

// parseRoute reads the parameters of a Route resource.
func parseRoute(c *request) (s routeSpec, err error) {
	r := &s.route
	if r.Type = routeTypes[c.str("type")]; r.Type == 0 {
		return s, badSpec("type=%q is not unicast, blackhole, unreachable, prohibit or throw", c.str("type"))
	}
	if s.hops, err = parseHops(c); err != nil {
		return s, err
	}
	switch unicast := r.Type == unix.RTN_UNICAST; {
	case unicast && len(s.hops) == 0:
		return s, badSpec("the route to %s needs a device or a gateway", c.str("destination"))
	case !unicast && len(s.hops) > 0:
		return s, badSpec("a route of type %s leads nowhere: leave out device, gateway and nexthops", c.str("type"))
	}
	source, err := optionalAddr("source", c.str("source"))
	if err != nil {
		return s, err
	}
	addrs, v6 := []netip.Addr{source}, source.Is6() || c.str("family") == "ip6"
	for _, h := range s.hops {
		addrs, v6 = append(addrs, h.gateway), v6 || h.gateway.Is6()
	}
	if f := c.str("family"); f != "detect" && f != "ip4" && f != "ip6" {
		return s, badSpec("family=%q is not ip4, ip6 or detect", f)
	}
	dst, err := parseDestination(c.str("destination"), v6)
	if err != nil {
		return s, err
	}
	for _, ip := range addrs {
		if ip.IsValid() && ip.Is6() != dst.Addr().Is6() {
			return s, badSpec("%s is not of the family of the destination %s", ip, dst)
		}
	}
	r.Dst, r.Family, r.Src, r.Table = ipNet(dst.Addr(), dst.Bits()), family(dst.Addr()), source.AsSlice(), unix.RT_TABLE_MAIN
	if t := c.str("table"); t != "" {
		if r.Table, err = c.tableNumber(t); err != nil {
			return s, err
		}
	}
	return s, s.parseOptions(c)
}

// parseOptions reads what does not say where the route leads. It gives each option the value
// that the kernel will list, so that the route is recognised.
func (s *routeSpec) parseOptions(c *request) (err error) {
	r := &s.route
	for _, o := range []struct {
		name  string
		field *int
		most  int
	}{
		{"metric", &r.Priority, math.MaxInt32}, {"mtu", &r.MTU, 65520}, {"advmss", &r.AdvMSS, 65495}, {"hoplimit", &r.Hoplimit, 255},
		{"window", &r.Window, math.MaxInt32}, {"initcwnd", &r.InitCwnd, math.MaxInt32}, {"initrwnd", &r.InitRwnd, math.MaxInt32},
	} {
		if *o.field = c.num(o.name); *o.field > o.most {
			return badSpec("%s=%d is more than %d", o.name, *o.field, o.most)
		}
	}
	if r.Tos, err = namedByte(c, "tos", nil, ""); err != nil {
		return err
	}
	protocol, err := namedByte(c, "protocol", protocols, "a name such as static, or ")
	if err != nil {
		return err
	}
	if r.Protocol = netlink.RouteProtocol(protocol); protocol == 0 {
		r.Protocol = routeProtocol
	}
	scope, err := namedByte(c, "scope", routeScopes, "global, site, link, host or ")
	switch {
	case err != nil:
		return err
	case r.Family == netlink.FAMILY_V6 && r.Tos != 0:
		return badSpec("an IPv6 route cannot have a tos")
	case r.Family == netlink.FAMILY_V6: // it has no scope
		if r.Priority == 0 {
			r.Priority = defaultMetric6
		}
	case c.str("scope") == "" && len(s.hops) == 1 && !s.hops[0].gateway.IsValid():
		r.Scope = netlink.SCOPE_LINK
	default:
		r.Scope = netlink.Scope(scope)
	}
	return nil
}

// defaultMetric6 is what the kernel gives an IPv6 route without a metric.
const defaultMetric6 = 1024

func optionalAddr(name, text string) (netip.Addr, error) {
	ip, err := netip.ParseAddr(text)
	if text != "" && err != nil {
		return ip, badSpec("%s=%q is not an address", name, text)
	}
	return ip.Unmap(), nil
}

// parseHops reads device, gateway and onlink, or nexthops.
func parseHops(c *request) (hops []nextHop, err error) {
	one := nextHop{device: c.str("device"), onlink: c.yes("onlink"), weight: 1}
	if one.gateway, err = optionalAddr("gateway", c.str("gateway")); err != nil {
		return nil, err
	}
	switch single := one != (nextHop{weight: 1}); {
	case single && c.str("nexthops") != "":
		return nil, badSpec("nexthops replaces device, gateway and onlink: leave those out")
	case single:
		hops = []nextHop{one}
	case c.str("nexthops") != "":
		if hops, err = parseNextHops(c.str("nexthops")); err != nil {
			return nil, err
		}
	}
	for _, h := range hops {
		if h.onlink && (h.device == "" || !h.gateway.IsValid()) {
			return nil, badSpec("onlink needs both a device and a gateway")
		}
	}
	return hops, nil
}

// parseNextHops reads "via GATEWAY dev DEVICE weight N onlink", several times with commas between.
func parseNextHops(text string) (hops []nextHop, err error) {
	for part := range strings.SplitSeq(text, ",") {
		h := nextHop{weight: 1}
		for w := strings.Fields(part); len(w) > 0 && err == nil; w = w[1:] {
			switch {
			case w[0] == "onlink":
				h.onlink = true
				continue
			case len(w) > 1 && w[0] == "via":
				h.gateway, err = netip.ParseAddr(w[1])
			case len(w) > 1 && w[0] == "dev":
				h.device = w[1]
			case len(w) > 1 && w[0] == "weight":
				h.weight, err = strconv.Atoi(w[1])
			default:
				err = strconv.ErrSyntax
				continue
			}
			w = w[1:]
		}
		if err != nil || h.weight < 1 || h.weight > 256 || h.device == "" && !h.gateway.IsValid() {
			return nil, badSpec("nexthops: %q is not like \"via 192.0.2.1 dev eth0 weight 2 onlink\", with a weight up to 256", strings.TrimSpace(part))
		}
		hops = append(hops, h)
	}
	return hops, nil
}

// on returns the route with the interfaces of this node.
func (s routeSpec) on(k *host) (netlink.Route, error) {
	r := s.route
	for _, h := range s.hops {
		hop := &netlink.NexthopInfo{Gw: h.gateway.AsSlice(), Hops: h.weight - 1}
		if h.onlink {
			hop.Flags = unix.RTNH_F_ONLINK
		}
		if h.device != "" {
			l, err := k.h.LinkByName(h.device)
			if err != nil {
				return r, &specError{rc: ocfErrInstalled, msg: fmt.Sprintf("interface %s: %v", h.device, err), cause: err}
			}
			hop.LinkIndex = l.Attrs().Index
		}
		if len(s.hops) == 1 {
			r.Gw, r.LinkIndex, r.Flags = hop.Gw, hop.LinkIndex, hop.Flags
		} else {
			r.MultiPath = append(r.MultiPath, hop)
		}
	}
	return r, nil
}

// parseDestination reads a network, an address or "default".
func parseDestination(s string, v6 bool) (netip.Prefix, error) {
	if s == "default" {
		if v6 {
			return netip.PrefixFrom(netip.IPv6Unspecified(), 0), nil
		}
		return netip.PrefixFrom(netip.IPv4Unspecified(), 0), nil
	}
	p, err := netip.ParsePrefix(s)
	if err != nil {
		a, err := netip.ParseAddr(s)
		if err != nil {
			return p, badSpec("destination %q is neither a network such as 10.1.0.0/16 nor default", s)
		}
		return netip.PrefixFrom(a, a.BitLen()), nil
	}
	if p.Masked() != p {
		return p, badSpec("destination %s has bits outside its netmask: the network is %s", p, p.Masked())
	}
	return p, nil
}

// dstString is a destination as the kernel lists it, with the default route's.
func dstString(n *net.IPNet, family int) string {
	switch {
	case n != nil:
		return n.String()
	case family == netlink.FAMILY_V4:
		return "0.0.0.0/0"
	}
	return "::/0"
}

// tableDirs hold names of routing tables.
var tableDirs = []string{"/etc/iproute2/rt_tables", "/etc/iproute2/rt_tables.d/*.conf", "/usr/share/iproute2/rt_tables"}

// routingTable reads the number or name of a routing table.
func routingTable(s string) (int, error) {
	if n, err := strconv.ParseUint(s, 10, 31); err == nil && n > 0 {
		return int(n), nil
	}
	switch s {
	case "main":
		return unix.RT_TABLE_MAIN, nil
	case "default":
		return unix.RT_TABLE_DEFAULT, nil
	case "local":
		return unix.RT_TABLE_LOCAL, nil
	}
	for _, pattern := range tableDirs {
		files, _ := filepath.Glob(pattern)
		for _, file := range files {
			f, err := os.Open(file)
			if err != nil {
				continue
			}
			sc := bufio.NewScanner(f)
			for sc.Scan() {
				w := strings.Fields(sc.Text())
				if len(w) < 2 || w[1] != s {
					continue
				}
				if n, err := strconv.ParseUint(w[0], 0, 31); err == nil {
					_ = f.Close()
					return int(n), nil
				}
			}
			_ = f.Close()
		}
	}
	return 0, badSpec("table=%q is neither a number nor a name in /etc/iproute2/rt_tables", s)
}
