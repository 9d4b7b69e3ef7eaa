package readiness

import (
	"errors"
	"net/netip"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/finding"
)

// discardingRoute names the kind of route with which the kernel refuses packets to a host, or returns "".
// It sends nothing and resolves no name.
func discardingRoute(host string) string {
	ip, err := netip.ParseAddr(host)
	if err != nil || ip.IsLinkLocalUnicast() {
		return ""
	}
	switch _, err := netlink.RouteGet(ip.AsSlice()); {
	case errors.Is(err, unix.EINVAL):
		return "a blackhole route"
	case errors.Is(err, unix.EHOSTUNREACH):
		return "an unreachable route"
	case errors.Is(err, unix.EACCES):
		return "a prohibit route"
	}
	return ""
}

const routeRemedy = "find it with ip route show table all and ip rule, and remove it"

// cutOff reports a replica that cannot send to its primary. Its connection may look well for minutes.
func (c *check) cutOff(primary string) bool {
	kind := discardingRoute(primary)
	if kind != "" {
		c.fault(finding.NotReplicating, routeRemedy, "it does not replicate: %s keeps it from the primary %s", kind, primary)
	}
	return kind != ""
}

// otherHolder returns the other node on which an address is well, if it has the same parameters there.
func (r *resource) otherHolder(x pengine.Resource) string {
	nodes := x.Running()
	if !r.alone || r.here || len(nodes) != 1 || x.Failed() || x.Pending().OK() {
		return ""
	}
	n := nodes[0]
	params := x.Params(n)
	ip, _ := agents.AddressOf(x.Class(), x.Provider(), x.Type(), params)
	if !n.Online() || n.Unclean() || n.Maintenance() || ip != r.address || agents.InterfaceOf(params) != agents.InterfaceOf(r.op.Params) {
		return ""
	}
	return n.Name()
}

// checkRoute warns of a route that keeps this node from an address of another in a network that both are in.
// Outside its own networks such a route may be intended, as for a prefix that is announced by BGP.
func (c *check) checkRoute() {
	if c.activeOn == "" || c.here || c.host.toward(c.address, "") == nil {
		return
	}
	if kind := discardingRoute(c.address.String()); kind != "" {
		c.problem(finding.RouteBlocks, routeRemedy, "%s keeps this node from %s, which is active on %s", kind, c.address, c.activeOn)
	}
}
