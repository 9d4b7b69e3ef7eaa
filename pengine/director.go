package pengine

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
)

const (
	unfitPrefix = "lvs-unfit-"
	// unfitID begins the id of a location that comes from such an attribute; the reason follows.
	unfitID = "unfit director: "
)

// UnfitAttribute names the transient node attribute by which a load-balancing director
// says that another can serve an address better. Its value is the reason. The address
// leaves the node as it does on loss of carrier: only if that stops nothing.
func UnfitAttribute(a netip.Addr) string {
	return unfitPrefix + strings.ReplaceAll(a.String(), ":", ".")
}

// AddressOf returns the address that a resource with this agent type and these parameters
// manages; it is invalid for other resources.
func AddressOf(agent string, param func(name string) string) (a netip.Addr) {
	if agent == "IPaddr" || agent == "IPaddr2" || agent == "IPv6addr" {
		text, _, _ := strings.Cut(cmp.Or(param("ip"), param("ipv6addr"), param("1")), "/")
		a, _ = netip.ParseAddr(text)
	}
	return a
}

func (s *scheduler) directorBans(n *node) (bans []carrierBan) {
	var visit func([]*resource)
	visit = func(list []*resource) {
		for _, r := range list {
			if r.isClone() {
				continue
			}
			visit(r.children)
			a := AddressOf(r.typ, func(name string) string { return s.parameters(r, n)[name] })
			if reason := n.attrs[UnfitAttribute(a)]; a.IsValid() && reason != "" && r.is(rManaged) {
				bans = append(bans, carrierBan{r.id, n.uname, unfitID + reason, slices.Contains(r.running, n)})
			}
		}
	}
	for name := range n.attrs {
		if strings.HasPrefix(name, unfitPrefix) {
			visit(s.resources)
			break
		}
	}
	return bans
}
