package agents

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// newRoute makes the agent that manages one route of the kernel.
func newRoute() *standard {
	// Without its interface the route is gone, and gone gives the outcome.
	on := func(f func(*routeUser) error, gone func(*routeUser, error) error) action {
		return func(_ context.Context, c *request) error {
			s, err := parseRoute(c)
			if err != nil {
				return err
			}
			k, err := openHost()
			if err != nil {
				return err
			}
			defer k.close()
			defer lockRoutes(c.runDir())()
			u := &routeUser{k: k, file: stateFileIn(c, "Route"), probe: c.isProbe()}
			if u.want, err = s.on(k); errors.As(err, &netlink.LinkNotFoundError{}) {
				return gone(u, err)
			} else if err != nil {
				return err
			}
			if err := u.readClaims(); err != nil {
				return err
			}
			return f(u)
		}
	}
	fail := func(_ *routeUser, err error) error { return err }
	number := func(name, shortdesc string) metaParam {
		return metaParam{name: name, typ: "integer", shortdesc: shortdesc}
	}
	return &standard{
		meta: metaData{
			name: "Route", shortdesc: "Manages a network route",
			longdesc: "Adds a route in front of the node's own, which stay as they are, and removes it when the last resource that names it stops.",
			params: []metaParam{
				{name: "destination", typ: "string", required: true, unique: true, shortdesc: "Destination network", longdesc: "Destination network in CIDR notation, a single address, or default."},
				{name: "device", typ: "string", shortdesc: "Outgoing network device"},
				{name: "gateway", typ: "string", shortdesc: "Gateway address"},
				{name: "source", typ: "string", shortdesc: "Source address"},
				{name: "table", typ: "string", shortdesc: "Routing table", longdesc: "Number of the routing table, or its name in iproute2's rt_tables."},
				{name: "family", typ: "string", def: "detect", shortdesc: "Address family", longdesc: "Only needed with the destination default: ip4, ip6, or detect, which looks at gateway and source."},
				{name: "metric", typ: "integer", shortdesc: "Metric", longdesc: "The route with the lowest metric is used. If left empty, 0 for IPv4 and 1024 for IPv6."},
				{name: "type", typ: "string", def: "unicast", shortdesc: "Type of the route", longdesc: "unicast, or without device and gateway: blackhole, unreachable, prohibit or throw."},
				{name: "scope", typ: "string", shortdesc: "Scope of an IPv4 route", longdesc: "global, site, link, host or a number. If left empty, link for a route with only a device, else global."},
				{name: "onlink", typ: "boolean", def: "false", shortdesc: "Take the gateway to be on the device's link"},
				{name: "nexthops", typ: "string", shortdesc: "Several next hops", longdesc: "Instead of device and gateway, with commas between: via GATEWAY dev DEVICE weight N onlink."},
				{name: "protocol", typ: "string", shortdesc: "Protocol of the route", longdesc: "A name such as static, or a number; if left empty, 113. An equal route with this protocol counts as the resource's."},
				{name: "tos", typ: "string", shortdesc: "Type of service of an IPv4 route"},
				number("mtu", "MTU of the path"), number("advmss", "Segment size that TCP advertises"), number("hoplimit", "Hop limit of packets"),
				number("window", "Largest window that TCP advertises"), number("initcwnd", "Initial congestion window of TCP"), number("initrwnd", "Initial receive window of TCP"),
			},
			actions: usualActions("20s", "20s", "20s", "10s", metaAction{name: "reload", timeout: "20s"}),
		},
		args: []string{"destination", "device", "gateway", "source"},
		actions: map[string]action{
			"start":        on((*routeUser).start, fail),
			"reload":       on((*routeUser).reload, fail),
			"stop":         on((*routeUser).stop, func(u *routeUser, _ error) error { return dropState(u.file) }),
			"monitor":      on((*routeUser).monitor, func(*routeUser, error) error { return errNotRunning }),
			"validate-all": on(func(*routeUser) error { return nil }, fail),
		},
	}
}

// routeUser is a Route resource on this node. The kernel has an equal route only once, so
// each resource claims the one that it uses, by its key in a state file.
type routeUser struct {
	k     *host
	want  netlink.Route
	file  string
	probe bool
	// orphans also finds the IPv6 route whose source the kernel has taken away with the address.
	orphans bool
	// claim is that of this resource, or ""; others are those of the other resources.
	claim  string
	others []string
}

func (u *routeUser) readClaims() error {
	dir := filepath.Dir(u.file)
	files, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	for _, f := range files {
		if !strings.HasPrefix(f.Name(), "Route-") || !strings.HasSuffix(f.Name(), ".state") {
			continue
		}
		key, _, err := readState(filepath.Join(dir, f.Name()))
		switch {
		case err != nil:
			return err
		case f.Name() == filepath.Base(u.file):
			u.claim = key
		default:
			u.others = append(u.others, key)
		}
	}
	return nil
}

// find returns the route of the kernel that is the wanted one, or nil. Unless it is claimed,
// it must have that protocol.
func (u *routeUser) find(protocol netlink.RouteProtocol) (found *netlink.Route, err error) {
	list, err := u.candidates(protocol)
	lowest := u.want.Priority
	if u.want.Family == netlink.FAMILY_V6 {
		lowest = freeMetric(list, lowest)
	}
	for i, x := range list {
		switch {
		case routeOptions(x) != routeOptions(u.want) || !leadsAs(x, u.want):
		case !x.Src.Equal(u.want.Src) && (x.Src != nil || !u.orphans):
		case routeKey(x) == u.claim:
			return &list[i], nil
		case x.Protocol == protocol && lowest <= x.Priority && x.Priority <= u.want.Priority:
			found = &list[i]
		}
	}
	return found, err
}

// candidates lists the routes that find must see. Those of other protocols matter only if one of
// them is claimed, or for the metric of an unclaimed IPv6 route.
func (u *routeUser) candidates(protocol netlink.RouteProtocol) ([]netlink.Route, error) {
	if u.claim == "" || u.claim == noRoute || strings.Contains(u.claim, fmt.Sprintf(" proto %d ", int(protocol))) {
		list, err := u.k.routesBeside(u.want, protocol)
		if len(list) == 0 || u.want.Family == netlink.FAMILY_V4 || slices.ContainsFunc(list, func(x netlink.Route) bool { return routeKey(x) == u.claim }) {
			return list, err
		}
	}
	return u.k.routesBeside(u.want, anyProtocol)
}

// noRoute is the claim of a resource that has been started by this version, but has no route.
const noRoute = "none"

func (u *routeUser) start() error {
	if u.claim == "" {
		if err := writeState(u.file, noRoute); err != nil {
			return err
		}
	}
	r, err := u.find(u.want.Protocol)
	if r == nil && err == nil {
		if err = u.k.addInFront(u.want); err == nil {
			r, err = u.find(u.want.Protocol)
		}
	}
	if r == nil && err == nil {
		err = errors.New("the kernel does not list it as it was asked for")
	}
	if err != nil {
		return fmt.Errorf("adding the route to %s: %w", u.want.Dst, err)
	}
	return writeState(u.file, routeKey(*r))
}

// reload adds the route with its new parameters, and then removes the former one.
func (u *routeUser) reload() error {
	former := u.claim
	u.claim = ""
	if err := u.start(); err != nil {
		return err
	}
	if now, _, err := readState(u.file); err != nil || now == former {
		return err
	}
	list, err := u.k.routesIn(u.want.Family, unix.RT_TABLE_UNSPEC, anyProtocol, func(x netlink.Route) bool { return routeKey(x) == former })
	if len(list) > 0 {
		return u.release(list[0])
	}
	return err
}

func (u *routeUser) stop() error {
	r, err := u.find(u.want.Protocol)
	if r == nil && err == nil && u.want.Family == netlink.FAMILY_V6 {
		u.orphans = true
		r, err = u.find(u.want.Protocol)
	}
	if r != nil {
		err = u.release(*r)
	}
	if err != nil {
		return err
	}
	return dropState(u.file)
}

// release removes a route unless another resource uses it.
func (u *routeUser) release(r netlink.Route) error {
	if slices.Contains(u.others, routeKey(r)) {
		return nil
	}
	return u.k.removeRoute(r)
}

func (u *routeUser) monitor() error {
	r, err := u.find(u.want.Protocol)
	switch {
	case err != nil:
		return err
	case r == nil:
		if u.claim != "" {
			_ = writeState(u.file, noRoute) // a claim that stays only keeps a later, equal route for longer
		}
		return errNotRunning
	case routeKey(*r) == u.claim:
		return nil
	case u.probe && slices.Contains(u.others, routeKey(*r)):
		return errNotRunning
	}
	return writeState(u.file, routeKey(*r))
}
