package director

import (
	"net/netip"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/health/clientpath"
	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
)

const (
	// stallsAt is how many connections in a row must hang.
	stallsAt = 3
	// hangsAfter is the time between two lists while a server is under suspicion.
	hangsAfter = 2 * time.Second
	// maxListed is the number of connections above which listing them would take too much memory.
	maxListed = 100_000
)

// leg is a real server of a virtual service.
type leg struct{ virtual, server netip.AddrPort }

type flow struct {
	leg
	client netip.AddrPort
}

// progress is how far a connection has got.
type progress uint8

const (
	opening progress = iota + 1
	// hanging: it was opening in the last list too.
	hanging
	// reset is also how the probes of other nodes end.
	reset
	completed
)

// stalls finds the real servers that pass their check and complete no connection, as when one
// has lost its route to the clients. It compares each list of the kernel's connections with the last.
type stalls struct {
	flows map[flow]progress
	// hung counts the connections that have hung since a server last answered. It has an entry while any is unanswered.
	hung map[leg]int
	// mute tells for each service that seems never to have answered whether it did so the last time too.
	mute map[netip.AddrPort]bool
}

// next returns the state after another list. Only a client that gets answers from the service counts,
// so neither forged addresses and port scans do, nor a node whose probes cannot return through the director.
func (s stalls) next(table ipvs.Table, list []ipvs.Connection, nodes []netip.Addr) stalls {
	type visitor struct {
		virtual netip.AddrPort
		client  netip.Addr
	}
	out, answered := stalls{map[flow]progress{}, map[leg]int{}, map[netip.AddrPort]bool{}}, map[visitor]bool{}
	for i := range table {
		if service := &table[i]; neverAnswered(service) {
			_, out.mute[service.Addr] = s.mute[service.Addr]
		}
	}
	for _, c := range list {
		f, p := flow{leg{c.Virtual, c.Destination}, c.Client}, completed
		switch {
		case c.Protocol != string(ipvs.TCP) || c.Client.Port() == 0:
			continue
		case c.State == "SYN_RECV" && slices.Contains(nodes, c.Client.Addr()):
			continue // in IPVS, the RST of a probe that was answered does not end that state
		case c.State == "SYN_SENT" || c.State == "SYN_RECV":
			if p = opening; s.flows[f] == opening || s.flows[f] == hanging {
				p = hanging
			}
		case c.State == "CLOSE":
			p = reset
		}
		if out.flows[f] = p; p >= reset {
			answered[visitor{c.Virtual, c.Client.Addr()}] = true
		}
	}
	waiting := map[flow]bool{} // without the client's port
	for f, p := range out.flows {
		if p <= hanging {
			if _, known := out.hung[f.leg]; !known {
				out.hung[f.leg] = s.hung[f.leg]
			}
			if waiting[flow{f.leg, netip.AddrPortFrom(f.client.Addr(), 0)}] = true; s.flows[f] == opening && answered[visitor{f.virtual, f.client.Addr()}] {
				out.hung[f.leg]++
			}
		}
	}
	for f, p := range out.flows {
		if s.flows[f] < reset && (p == completed || p == reset && waiting[flow{f.leg, netip.AddrPortFrom(f.client.Addr(), 0)}]) {
			delete(out.hung, f.leg)
		}
	}
	return out
}

// neverAnswered reports whether clients have tried a NAT service, and no packet has come back. It also sees the
// connections that a firewall drops before they get into the list. A client's SYN has more options than a probe's.
func neverAnswered(s *ipvs.Service) bool {
	return s.Protocol == ipvs.TCP && s.Stats.Conns >= stallsAt && s.Stats.OutPackets == 0 &&
		s.Stats.InBytes > s.Stats.InPackets*clientpath.SYNSize(s.Addr.Addr()) &&
		!slices.ContainsFunc(s.Destinations, func(d ipvs.Destination) bool { return d.Forward != ipvs.Masq })
}

// suspects reports whether the next look may bring a verdict.
func (s stalls) suspects() bool { return len(s.hung)+len(s.mute) > 0 }

// mark notes the stalled servers in the report of a service that this director holds.
func (s stalls) mark(service *lvs.ServiceReport) {
	if !s.suspects() || !service.Holder || service.Protocol != "tcp" {
		return
	}
	virtual, _ := netip.ParseAddrPort(service.Address)
	for i, r := range service.Servers {
		server, _ := netip.ParseAddrPort(r.Address)
		service.Servers[i].Stalled = r.Weight > 0 && (s.mute[virtual] || s.hung[leg{virtual, server}] >= stallsAt)
	}
}

// worthListing reports whether a table has enough connections that may hang, and not too many in all.
func worthListing(table ipvs.Table) bool {
	var inactive, all uint32
	for _, s := range table {
		for _, d := range s.Destinations {
			inactive, all = inactive+d.Inactive, all+d.Inactive+d.Active
		}
	}
	return inactive >= stallsAt && all <= maxListed
}
