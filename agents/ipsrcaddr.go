package agents

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// newIPsrcaddr makes the agent by which connections that begin here come from a
// floating address: it puts copies of routes, with that preferred source, in front of them.
// The kernel removes an IPv4 route together with its source, which may happen without a stop.
func newIPsrcaddr() *standard {
	with := func(f func(k *host, s srcSpec) error) action {
		return func(_ context.Context, c *request) error {
			s, err := parseSrc(c)
			if err != nil {
				return err
			}
			k, err := openHost()
			if err != nil {
				return err
			}
			defer k.close()
			defer lockRoutes(c.runDir())()
			return f(k, s)
		}
	}
	return &standard{
		meta: metaData{
			name: "IPsrcaddr", shortdesc: "Manages the preferred source address for outgoing packets",
			longdesc: "Makes a floating address the preferred source toward a destination and in the address's own network, by copies in front of their routes. The address itself is for IPaddr2 to bring up, and the route for the system.",
			params: []metaParam{
				{name: "ipaddress", typ: "string", required: true, shortdesc: "The address to become the source"},
				{name: "cidr_netmask", typ: "string", shortdesc: "Netmask", longdesc: "Prefix length or dotted netmask of the address's network. If left empty, that with which the address is configured."},
				{name: "destination", typ: "string", def: "0.0.0.0/0", shortdesc: "Destination network", longdesc: "The network whose route is changed; for an IPv6 address the default is ::/0."},
				{name: "proto", typ: "string", shortdesc: "Protocol of the route to be changed"},
				{name: "metric", typ: "string", shortdesc: "Metric of the route to be changed"},
				{name: "table", typ: "string", shortdesc: "Routing table"},
			},
			actions: usualActions("20s", "20s", "20s", "10s"),
		},
		args: []string{"ipaddress", "cidr_netmask"},
		actions: map[string]action{
			"start": with(func(k *host, s srcSpec) error {
				a, err := s.address(k)
				if err != nil {
					return err
				}
				if a == nil {
					return fmt.Errorf("this node does not have %s: it cannot be the source of packets; bring it up before", s.ip)
				}
				return s.addCopies(k, a)
			}),
			"stop": with(func(k *host, s srcSpec) error {
				a, err := s.address(k)
				if err != nil {
					return err
				}
				copies, err := s.relevant(k, sourceProtocol)
				copied := slices.ContainsFunc(copies, func(r netlink.Route) bool { return leadsTo(r, s.dst) && s.isSourceOf(r) })
				if err = errors.Join(err, s.removeCopies(k)); err != nil || a == nil || copied {
					return err
				}
				// Debian's agent changes the node's own routes.
				if ok, err := s.isSource(k); err != nil || !ok {
					return err
				}
				return s.resetSource(k, a)
			}),
			"monitor": with(func(k *host, s srcSpec) error {
				ok, err := s.isSource(k)
				if err != nil || !ok {
					return cmp.Or[error](err, errNotRunning)
				}
				return s.convert(k)
			}),
			"validate-all": with(func(*host, srcSpec) error { return nil }),
		},
	}
}

// srcSpec is what an IPsrcaddr resource wants.
type srcSpec struct {
	ip     netip.Addr
	bits   int // -1: as configured
	dst    netip.Prefix
	table  int
	metric int // -1: any
	proto  int // -1: any
}

func parseSrc(c *request) (srcSpec, error) {
	s := srcSpec{bits: -1, table: unix.RT_TABLE_MAIN, metric: -1, proto: -1}
	var err error
	if s.ip, err = netip.ParseAddr(c.str("ipaddress")); err != nil {
		return s, badSpec("ipaddress=%q is not an address", c.str("ipaddress"))
	}
	if m := c.str("cidr_netmask"); m != "" {
		if s.bits, err = parseMask(m, s.ip); err != nil {
			return s, err
		}
	}
	dst := c.str("destination")
	if dst == "0.0.0.0/0" {
		dst = "default"
	}
	if s.dst, err = parseDestination(dst, s.ip.Is6()); err != nil {
		return s, err
	}
	if s.dst.Addr().Is4() != s.ip.Is4() {
		return s, badSpec("destination %s is not of the family of %s", s.dst, s.ip)
	}
	if v := c.str("metric"); v != "" {
		if s.metric, err = strconv.Atoi(v); err != nil || s.metric < 0 {
			return s, badSpec("metric=%q is not a whole number", v)
		}
	}
	if v := c.str("proto"); v != "" {
		n, known := protocols[v]
		if !known {
			if n, err = strconv.Atoi(v); err != nil || n < 0 || n > 255 {
				return s, badSpec("proto=%q is not a protocol of routes", v)
			}
		}
		s.proto = n
	}
	if v := c.str("table"); v != "" {
		if s.table, err = c.tableNumber(v); err != nil {
			return s, err
		}
	}
	return s, nil
}

// address returns how this node has the address, nil when it does not.
func (s srcSpec) address(k *host) (*kernelAddr, error) {
	list, err := k.find(s.ip)
	if err != nil || len(list) == 0 {
		return nil, err
	}
	return &list[0], nil
}

// relevant lists, of one protocol, the copies and the routes to the destination or to the address.
func (s srcSpec) relevant(k *host, protocol netlink.RouteProtocol) ([]netlink.Route, error) {
	ip, dst := s.ip.AsSlice(), s.dst.Addr().AsSlice()
	return k.routesIn(family(s.ip), s.table, protocol, func(r netlink.Route) bool {
		return r.Protocol == sourceProtocol || r.Dst == nil || r.Dst.Contains(ip) || r.Dst.Contains(dst)
	})
}

// routes returns the routes to a destination without the copies: those with the lowest metric
// and, unless all is set, with the metric and protocol asked for.
func (s srcSpec) routes(table []netlink.Route, dst netip.Prefix, all bool) (out []netlink.Route) {
	for _, r := range table {
		switch {
		case !leadsTo(r, dst) || r.Type != unix.RTN_UNICAST || r.Protocol == sourceProtocol:
		case !all && (s.metric >= 0 && r.Priority != s.metric || s.proto >= 0 && int(r.Protocol) != s.proto):
		case len(out) == 0 || r.Priority < out[0].Priority:
			out = []netlink.Route{r}
		case r.Priority == out[0].Priority:
			out = append(out, r)
		}
	}
	return out
}

func leadsTo(r netlink.Route, dst netip.Prefix) bool {
	return dstString(r.Dst, r.Family) == dst.String()
}

func (s srcSpec) isSourceOf(r netlink.Route) bool { return r.Src.Equal(s.ip.AsSlice()) }

// covered reports whether a route has the source, or has a copy with it.
func (s srcSpec) covered(table []netlink.Route, r netlink.Route) bool {
	return s.isSourceOf(r) || slices.ContainsFunc(table, func(x netlink.Route) bool {
		return x.Protocol == sourceProtocol && s.isSourceOf(x) && dstString(x.Dst, x.Family) == dstString(r.Dst, r.Family) && x.Priority <= r.Priority && leadsAs(x, r)
	})
}

// isSource tells whether packets to the destination come from the address. A copy whose route
// has changed or gone does not count, so that a restart makes a new one.
func (s srcSpec) isSource(k *host) (bool, error) {
	table, err := s.relevant(k, anyProtocol)
	own := s.routes(table, s.dst, false)
	for _, x := range table {
		if x.Protocol == sourceProtocol && s.isSourceOf(x) && leadsTo(x, s.dst) && !slices.ContainsFunc(table, func(r netlink.Route) bool {
			return r.Protocol != sourceProtocol && leadsTo(r, s.dst) && leadsAs(x, r)
		}) {
			return false, err
		}
	}
	return slices.ContainsFunc(own, func(r netlink.Route) bool { return s.covered(table, r) }), err
}

// concerned returns the routes to the destination, and those to the address's own network on its interface.
func (s srcSpec) concerned(table []netlink.Route, a *kernelAddr) []netlink.Route {
	list, bits := s.routes(table, s.dst, false), a.bits
	if s.bits >= 0 {
		bits = s.bits
	}
	if subnet := netip.PrefixFrom(s.ip, bits).Masked(); subnet != s.dst && s.ip.Is4() {
		list = append(list, slices.DeleteFunc(s.routes(table, subnet, true), func(r netlink.Route) bool { return r.LinkIndex != a.index })...)
	}
	return list
}

func (s srcSpec) addCopies(k *host, a *kernelAddr) error {
	if ok, err := s.isSource(k); err != nil {
		return err
	} else if !ok { // outdated copies would take the traffic
		if err := s.removeCopies(k); err != nil {
			return err
		}
	}
	table, err := s.relevant(k, anyProtocol)
	if err != nil {
		return err
	}
	if len(s.routes(table, s.dst, false)) == 0 {
		return fmt.Errorf("there is no route to %s whose source could be set", s.dst)
	}
	// Backwards, so that the copy of the route that was in force ends up in front.
	for _, r := range slices.Backward(s.concerned(table, a)) {
		if s.covered(table, r) {
			continue
		}
		r.Src, r.Protocol = s.ip.AsSlice(), sourceProtocol
		if err := k.addInFront(r); err != nil {
			return fmt.Errorf("source %s for the route to %s: %w", s.ip, dstString(r.Dst, r.Family), err)
		}
	}
	return nil
}

// removeCopies removes the copies for the destination, and that for the address's own network
// unless it also serves a resource with another destination.
func (s srcSpec) removeCopies(k *host) error {
	table, err := s.relevant(k, sourceProtocol)
	var mine, subnet []netlink.Route
	shared := false
	for _, r := range table {
		switch {
		case r.Protocol != sourceProtocol:
		case leadsTo(r, s.dst) && (s.isSourceOf(r) || r.Src == nil): // an IPv6 route outlasts its source
			mine = append(mine, r)
		case !s.isSourceOf(r):
		case s.ip.Is4() && r.Scope == netlink.SCOPE_LINK && r.Dst.Contains(r.Src):
			subnet = append(subnet, r)
		default:
			shared = true
		}
	}
	if !shared {
		mine = append(mine, subnet...)
	}
	for _, r := range mine {
		err = errors.Join(err, k.removeRoute(r))
	}
	return err
}

// convert puts copies in place of the changes that Debian's agent has made to the node's own
// IPv4 routes, which the kernel would remove together with the address.
func (s srcSpec) convert(k *host) error {
	a, err := s.address(k)
	if err != nil || a == nil || !s.ip.Is4() || a.flags&unix.IFA_F_SECONDARY == 0 { // no other address could be the source
		return err
	}
	table, err := s.relevant(k, anyProtocol)
	if own := s.routes(table, s.dst, false); err != nil || len(own) == 0 || !s.isSourceOf(own[0]) {
		return err
	}
	return errors.Join(s.removeCopies(k), s.resetSource(k, a), s.addCopies(k, a))
}

// resetSource gives the node's own routes that have the address as source the usual one.
func (s srcSpec) resetSource(k *host, a *kernelAddr) error {
	src, err := s.primary(k, a)
	if err != nil {
		return err
	}
	table, err := s.relevant(k, anyProtocol)
	if err != nil {
		return err
	}
	for _, r := range s.concerned(table, a) {
		if !s.isSourceOf(r) {
			continue
		}
		// An IPv6 route is not replaced by one of another source but joined.
		if r.Family == netlink.FAMILY_V6 {
			if err := k.h.RouteDel(&r); err != nil {
				return fmt.Errorf("changing the route to %s: %w", s.dst, err)
			}
		}
		r.Src = src.AsSlice()
		if err := k.h.RouteReplace(&r); err != nil {
			return fmt.Errorf("source %s for the route to %s: %w", src, dstString(r.Dst, r.Family), err)
		}
	}
	return nil
}

// primary is the address that the kernel would choose without: the first of the
// interface in the network of the gateway.
func (s srcSpec) primary(k *host, a *kernelAddr) (best netip.Addr, err error) {
	err = scanAddrs(family(s.ip), func(x kernelAddr) {
		same := x.index == a.index && x.ip != s.ip && !x.ip.IsLinkLocalUnicast() && x.flags&unix.IFA_F_SECONDARY == 0
		if same && !best.IsValid() && netip.PrefixFrom(x.ip, x.bits).Contains(s.ip) {
			best = x.ip
		}
	})
	return best, err
}
