package ipvs

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// tcpStates are those of connection tracking, by number, in the words of IPVS.
var tcpStates = []string{"NONE", "SYN_SENT", "SYN_RECV", "ESTABLISHED", "FIN_WAIT", "CLOSE_WAIT", "LAST_ACK", "TIME_WAIT", "CLOSE", "SYN_SENT2"}

// tracked lists the connections that were given another destination, by the kernel's
// connection tracking.
func tracked() (out []Connection, err error) {
	for _, fam := range []netlink.InetFamily{unix.AF_INET, unix.AF_INET6} {
		flows, err := netlink.ConntrackTableList(netlink.ConntrackTable, fam)
		if err != nil {
			return nil, fmt.Errorf("reading the kernel's connection tracking: %w", err)
		}
		for _, f := range flows {
			c := Connection{Client: end(f.Forward.SrcIP, f.Forward.SrcPort), Virtual: end(f.Forward.DstIP, f.Forward.DstPort),
				Destination: end(f.Reverse.SrcIP, f.Reverse.SrcPort), Expires: time.Duration(f.TimeOut) * time.Second}
			for p, n := range protocols {
				if uint16(f.Forward.Protocol) == n {
					c.Protocol, c.State = string(p), string(p)
				}
			}
			if c.Protocol == "" || c.Virtual == c.Destination {
				continue
			}
			if tcp, ok := f.ProtoInfo.(*netlink.ProtoInfoTCP); ok && int(tcp.State) < len(tcpStates) {
				c.State = tcpStates[tcp.State]
			}
			out = append(out, c)
		}
	}
	return out, nil
}

func end(ip net.IP, port uint16) netip.AddrPort {
	a, _ := netip.AddrFromSlice(ip)
	return netip.AddrPortFrom(a.Unmap(), port)
}

// of is the service and destination that a connection belongs to, by their indices.
func (t Table) of(c *Connection) (service, destination int, ok bool) {
	for i := range t {
		s := &t[i]
		if s.Mark == 0 && (string(s.Protocol) != c.Protocol || s.Addr.Addr() != c.Virtual.Addr() || s.Addr.Port() != 0 && s.Addr.Port() != c.Virtual.Port()) {
			continue
		}
		j := slices.IndexFunc(s.Destinations, func(d Destination) bool {
			p := d.in(s).Addr
			return p.Addr() == c.Destination.Addr() && (p.Port() == 0 || p.Port() == c.Destination.Port())
		})
		if j >= 0 {
			return i, j, true
		}
	}
	return 0, 0, false
}

// strays selects the UDP flows of some services that go to none of their destinations.
// Connection tracking would keep such a flow there for as long as its client sends.
type strays Table

// strayFlows returns those of the services whose destinations differ between two tables.
func strayFlows(before, after Table) (out strays) {
	old := map[string][]Destination{}
	for _, s := range before {
		if s.Protocol == UDP {
			old[s.Key()] = s.Destinations
		}
	}
	same := func(a, b Destination) bool { return a.Addr == b.Addr && (a.Weight > 0) == (b.Weight > 0) }
	for _, s := range after {
		if s.Protocol == UDP && s.Mark == 0 && !slices.EqualFunc(old[s.Key()], s.Destinations, same) {
			out = append(out, s)
		}
	}
	return out
}

// MatchConntrackFlow implements [netlink.CustomConntrackFilter].
func (t strays) MatchConntrackFlow(f *netlink.ConntrackFlow) bool {
	c := Connection{Protocol: string(UDP), Virtual: end(f.Forward.DstIP, f.Forward.DstPort), Destination: end(f.Reverse.SrcIP, f.Reverse.SrcPort)}
	if f.Forward.Protocol != unix.IPPROTO_UDP || !slices.ContainsFunc(t, func(s Service) bool { return s.Addr == c.Virtual }) {
		return false
	}
	_, _, served := Table(t).of(&c)
	return !served
}

// end has the next datagram of each flow scheduled anew. A failure leaves the table valid.
func (t strays) end() {
	for _, fam := range []netlink.InetFamily{unix.AF_INET, unix.AF_INET6} {
		if slices.ContainsFunc(t, func(s Service) bool { return s.is6() == (fam == unix.AF_INET6) }) {
			_, _ = netlink.ConntrackDeleteFilters(netlink.ConntrackTable, fam, t)
		}
	}
}

// Connections implements [Backend].
func (n *NFT) Connections(ctx context.Context) ([]Connection, error) {
	t, err := n.Services(ctx)
	if err != nil {
		return nil, err
	}
	list, err := tracked()
	return slices.DeleteFunc(list, func(c Connection) bool {
		_, _, ok := t.of(&c)
		return !ok
	}), err
}
