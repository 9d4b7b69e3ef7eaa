package agents

import (
	"errors"
	"fmt"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// The agents never replace a route. Theirs go in front of the node's own, which are in
// force again as soon as those are gone, whoever removes them.

// The protocol numbers that tell the routes of Route and IPsrcaddr from the node's own.
const (
	routeProtocol  netlink.RouteProtocol = 113
	sourceProtocol netlink.RouteProtocol = 114
)

const anyProtocol netlink.RouteProtocol = unix.RTPROT_UNSPEC

// routesIn lists some routes of a table in the kernel's order, in a form that can be added again.
// A router's table takes seconds to read, unless the kernel filters it by a protocol.
func (k *host) routesIn(family, table int, protocol netlink.RouteProtocol, keep func(netlink.Route) bool) (list []netlink.Route, err error) {
	if protocol != anyProtocol && k.h.SetStrictCheck(true) == nil { // Linux before 4.20 sends all
		defer k.h.SetStrictCheck(false)
	}
	for range 10 {
		list = nil
		// The request names no table, because one that does not exist yet would be an error.
		err = k.h.RouteListFilteredIter(family, &netlink.Route{Protocol: protocol}, netlink.RT_FILTER_TABLE, func(r netlink.Route) bool {
			if (table == unix.RT_TABLE_UNSPEC || r.Table == table) && (protocol == anyProtocol || r.Protocol == protocol) && keep(r) {
				list = append(list, r)
			}
			return true
		})
		if !errors.Is(err, netlink.ErrDumpInterrupted) {
			break
		}
	}
	if err != nil {
		return nil, fmt.Errorf("reading routes: %w", err)
	}
	for i := range list {
		list[i].Flags &= unix.RTNH_F_ONLINK // the others report a state
		for _, hop := range list[i].MultiPath {
			hop.Flags &= unix.RTNH_F_ONLINK
		}
	}
	return list, nil
}

// routesBeside lists the routes of a protocol with the table and destination of r.
func (k *host) routesBeside(r netlink.Route, protocol netlink.RouteProtocol) ([]netlink.Route, error) {
	dst := dstString(r.Dst, r.Family)
	return k.routesIn(r.Family, r.Table, protocol, func(x netlink.Route) bool { return dstString(x.Dst, r.Family) == dst })
}

// addInFront adds a route so that it wins over others with its metric. IPv6 would
// spread the traffic over them all, so there it takes the next lower metric that is free.
func (k *host) addInFront(r netlink.Route) error {
	if r.Family == netlink.FAMILY_V6 {
		others, err := k.routesBeside(r, anyProtocol)
		if err != nil {
			return err
		}
		if r.Priority = freeMetric(others, r.Priority); r.Priority == 0 {
			return errors.New("the node's own route has the lowest metric, so none can go in front of it: give it a higher one")
		}
	}
	// This asks for neither "append" nor "replace", which is ip-route(8)'s "prepend".
	if err := k.h.RouteAddEcmp(&r); !errors.Is(err, unix.EEXIST) {
		return err
	}
	return nil
}

// freeMetric is the highest metric up to from that none of the routes has.
func freeMetric(routes []netlink.Route, from int) int {
	for from > 0 && slices.ContainsFunc(routes, func(x netlink.Route) bool { return x.Priority == from }) {
		from--
	}
	return from
}

// removeRoute removes a route that the kernel listed. The kernel takes what a request leaves
// out, such as the source, to match anything; routes that it removes instead are added again.
func (k *host) removeRoute(r netlink.Route) error {
	isIn := func(list []netlink.Route, r netlink.Route) bool {
		return slices.ContainsFunc(list, func(x netlink.Route) bool { return routeKey(x) == routeKey(r) })
	}
	before, err := k.routesBeside(r, r.Protocol)
	now := before
	for tries := len(before); err == nil && isIn(now, r); tries-- {
		if err = k.h.RouteDel(&r); err == nil || errors.Is(err, unix.ESRCH) && tries > 0 {
			now, err = k.routesBeside(r, r.Protocol)
		}
	}
	if err != nil {
		return fmt.Errorf("removing the route to %s: %w", dstString(r.Dst, r.Family), err)
	}
	for _, x := range slices.Backward(before) {
		if routeKey(x) != routeKey(r) && !isIn(now, x) {
			err = errors.Join(err, k.addInFront(x))
		}
	}
	return err
}

// routeKey identifies a route of the kernel. State files hold it across upgrades.
func routeKey(r netlink.Route) string {
	key := fmt.Sprintf("%s table %d metric %d proto %d options %v src %s", dstString(r.Dst, r.Family), r.Table, r.Priority, int(r.Protocol), routeOptions(r), r.Src)
	for _, h := range hopsOf(r) {
		key += fmt.Sprintf(" via %s dev %d weight %d flags %d", h.Gw, h.LinkIndex, h.Hops+1, h.Flags)
	}
	return key
}

func routeOptions(r netlink.Route) [9]int {
	return [...]int{r.Type, r.Tos, int(r.Scope), r.MTU, r.AdvMSS, r.Hoplimit, r.Window, r.InitCwnd, r.InitRwnd}
}

// hopsOf returns the next hops of a route, be it one or several.
func hopsOf(r netlink.Route) []*netlink.NexthopInfo {
	if len(r.MultiPath) > 0 {
		return r.MultiPath
	}
	return []*netlink.NexthopInfo{{LinkIndex: r.LinkIndex, Gw: r.Gw, Via: r.Via, Flags: r.Flags}}
}

// leadsAs reports whether x has the next hops of want, which may leave interfaces open.
func leadsAs(x, want netlink.Route) bool {
	have := hopsOf(x)
	return len(have) == len(hopsOf(want)) && !slices.ContainsFunc(hopsOf(want), func(w *netlink.NexthopInfo) bool {
		return !slices.ContainsFunc(have, func(h *netlink.NexthopInfo) bool {
			return h.Gw.Equal(w.Gw) && h.Hops == w.Hops && (w.LinkIndex == 0 || h.LinkIndex == w.LinkIndex)
		})
	})
}
