package ipvs

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// View is which columns of a table are printed.
type View int

// Views, by the options of ipvsadm that ask for them.
const (
	Connections View = iota
	Thresholds
	Persistence
	Tunnels
	Totals
	Rates
)

// columns are the two lines above the services in each view.
var columns = [...]string{
	Connections: "Prot LocalAddress:Port Scheduler Flags\n  -> RemoteAddress:Port           Forward Weight ActiveConn InActConn\n",
	Thresholds:  "Prot LocalAddress:Port            Uthreshold Lthreshold ActiveConn InActConn \n  -> RemoteAddress:Port\n",
	Persistence: "Prot LocalAddress:Port            Weight    PersistConn ActiveConn InActConn \n  -> RemoteAddress:Port\n",
	Tunnels:     "Prot LocalAddress:Port Scheduler Flags\n  -> RemoteAddress:Port           Forward TunnelInfo    Weight ActiveConn InActConn\n",
	Totals:      "Prot LocalAddress:Port               Conns   InPkts  OutPkts  InBytes OutBytes\n  -> RemoteAddress:Port\n",
	Rates:       "Prot LocalAddress:Port                 CPS    InPPS   OutPPS    InBPS   OutBPS\n  -> RemoteAddress:Port\n",
}

// Names writes addresses and ports for people. Its zero value writes numbers.
type Names struct {
	Host func(netip.Addr) string
	Port func(Protocol, uint16) string
	// Exact writes counters in full, not in thousands and millions.
	Exact bool
}

func (n Names) addr(p Protocol, a netip.AddrPort) string {
	host := a.Addr().String()
	if n.Host != nil {
		host = n.Host(a.Addr())
	}
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	port := fmt.Sprint(a.Port())
	if n.Port != nil {
		port = n.Port(p, a.Port())
	}
	return host + ":" + port
}

// service names a service as in the first column.
func (n Names) service(s *Service) string {
	if s.Mark != 0 {
		return s.Key()
	}
	return fmt.Sprintf("%-4s %s", s.Protocol, n.addr(s.Protocol, s.Addr))
}

// Print is the table in one view, without the line that names the kernel's version.
func (t Table) Print(v View, names Names) string {
	var b strings.Builder
	b.WriteString(columns[v])
	for i := range t {
		s := &t[i]
		if v >= Totals {
			fmt.Fprintf(&b, "%-33s%s\n", names.service(s), s.Stats.row(v, names.Exact))
		} else {
			b.WriteString(names.service(s) + " " + s.about() + "\n")
		}
		for _, d := range s.Destinations {
			fmt.Fprintf(&b, "  -> %-28s", names.addr(s.Protocol, d.Addr))
			switch v {
			case Connections:
				fmt.Fprintf(&b, " %-7s %-6d %-10d %-10d", d.Forward, d.Weight, d.Active, d.Inactive)
			case Thresholds:
				fmt.Fprintf(&b, " %-10d %-10d %-10d %-10d", d.Upper, d.Lower, d.Active, d.Inactive)
			case Persistence:
				fmt.Fprintf(&b, " %-9d %-11d %-10d %-10d", d.Weight, d.Persistent, d.Active, d.Inactive)
			case Tunnels:
				fmt.Fprintf(&b, " %-7s %-13s %-6d %-10d %-10d", d.Forward, d.tunnel(), d.Weight, d.Active, d.Inactive)
			default:
				b.WriteString(d.Stats.row(v, names.Exact))
			}
			b.WriteString("\n")
		}
	}
	return b.String()
}

// row is the five counters of a view.
func (s *Stats) row(v View, exact bool) string {
	n := [...]uint64{s.Conns, s.InPackets, s.OutPackets, s.InBytes, s.OutBytes}
	if v == Rates {
		n = [...]uint64{s.ConnRate, s.InPacketRate, s.OutPacketRate, s.InByteRate, s.OutByteRate}
	}
	var b strings.Builder
	for _, n := range n {
		text := fmt.Sprint(n)
		if !exact {
			text = short(n)
		}
		fmt.Fprintf(&b, " %8s", text)
	}
	return b.String()
}

// short writes a number in at most eight characters, as ipvsadm rounds it.
func short(n uint64) string {
	switch {
	case n < 1e8:
		return fmt.Sprint(n)
	case n < 1e9:
		return fmt.Sprintf("%dK", n/1e3)
	case n < 1e12:
		return fmt.Sprintf("%dM", n/1e6)
	}
	return fmt.Sprintf("%dG", n/1e9)
}

// about is what is said of a service behind its address.
func (s *Service) about() string {
	text := s.scheduler()
	if s.Flags != 0 {
		text += " (" + s.SchedFlags() + ")"
	}
	if s.Persistent > 0 {
		text += fmt.Sprintf(" persistent %d", s.Persistent/time.Second)
		if s.Group != 0 {
			text += " mask " + s.mask()
		}
		if s.Engine != "" { // without persistence it has nothing to do
			text += " pe " + s.Engine
		}
	}
	if s.OnePacket {
		text += " ops"
	}
	return text
}

// mask is the prefix by which clients are grouped: of IPv4 as a netmask.
func (s *Service) mask() string {
	if s.is6() {
		return fmt.Sprint(s.Group)
	}
	p, _ := netip.AddrFrom4([4]byte{255, 255, 255, 255}).Prefix(s.Group)
	return p.Addr().String()
}

// tunnel is the encapsulation in a column of 13 characters.
func (d Destination) tunnel() string {
	if d.Forward != Tunnel {
		return "n/a"
	}
	text := d.Encap.Type
	if text == "" {
		return "ipip"
	}
	if d.Encap.Port != 0 {
		text += fmt.Sprintf(":%d", d.Encap.Port)
	}
	return text + map[string]string{"": ":-c", "csum": ":+c", "remcsum": ":r+c"}[d.Encap.Checksum]
}

// Rules writes the table as "ipvsadm -S -n" does, and [ParseRules] reads it.
func (t Table) Rules() string { return t.Save(Names{}) }

// Save writes the table as the commands that make it.
func (t Table) Save(names Names) string {
	var b strings.Builder
	for i := range t {
		s := &t[i]
		b.WriteString("-A " + s.where(names) + s.rule() + "\n")
		for _, d := range s.Destinations {
			b.WriteString("-a " + s.where(names) + " -r " + names.addr(s.Protocol, d.Addr) + d.rule() + "\n")
		}
	}
	return b.String()
}

// where are the options that name a service.
func (s *Service) where(names Names) string {
	switch {
	case s.Mark != 0 && s.V6:
		return fmt.Sprintf("-f %d -6", s.Mark)
	case s.Mark != 0:
		return fmt.Sprintf("-f %d", s.Mark)
	}
	return map[Protocol]string{TCP: "-t ", UDP: "-u ", SCTP: "--sctp-service "}[s.Protocol] + names.addr(s.Protocol, s.Addr)
}

// rule are the options of a service.
func (s *Service) rule() string {
	text := " -s " + s.scheduler()
	if s.Persistent > 0 {
		text += fmt.Sprintf(" -p %d", s.Persistent/time.Second)
		if s.Group != 0 {
			text += " -M " + s.mask()
		}
	}
	if s.Engine != "" {
		text += " --pe " + s.Engine
	}
	if s.OnePacket {
		text += " -o"
	}
	if s.Flags != 0 {
		text += " -b " + s.SchedFlags()
	}
	return text
}

// rule are the options of a destination.
func (d Destination) rule() string {
	text := map[Forward]string{Masq: " -m", Tunnel: " -i"}[d.Forward]
	if text == "" {
		text = " -g"
	}
	text += fmt.Sprintf(" -w %d", d.Weight)
	if d.Upper != 0 {
		text += fmt.Sprintf(" -x %d", d.Upper)
	}
	if d.Lower != 0 {
		text += fmt.Sprintf(" -y %d", d.Lower)
	}
	if d.Forward == Tunnel {
		text += " --tun-type " + cmp.Or(d.Encap.Type, "ipip")
		if d.Encap.Port != 0 {
			text += fmt.Sprintf(" --tun-port %d", d.Encap.Port)
		}
		if d.Encap.Type != "" {
			text += " --tun-" + cmp.Or(d.Encap.Checksum, "nocsum")
		}
	}
	return text
}

// Sort orders services by protocol, address and port, those by mark last, and
// destinations by the bytes of their address, as ipvsadm does where both families mix.
func (t Table) Sort() {
	slices.SortFunc(t, func(a, b Service) int {
		return cmp.Or(cmp.Compare(a.Mark, b.Mark), order(a.is6(), b.is6()), cmp.Compare(protocols[a.Protocol], protocols[b.Protocol]), a.Addr.Compare(b.Addr))
	})
	for i := range t {
		slices.SortFunc(t[i].Destinations, func(a, b Destination) int {
			return cmp.Or(slices.Compare(a.Addr.Addr().AsSlice(), b.Addr.Addr().AsSlice()), cmp.Compare(a.Addr.Port(), b.Addr.Port()))
		})
	}
}

func order(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}

func (s *Service) scheduler() string {
	if s.Scheduler == "" {
		return DefaultScheduler
	}
	return s.Scheduler
}
