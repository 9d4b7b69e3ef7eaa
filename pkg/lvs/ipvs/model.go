package ipvs

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// Errors of tables.
var (
	// ErrInvalid indicates a service or destination that no kernel would take.
	ErrInvalid = errors.New("not a valid service")
	// ErrServiceExists, ErrNoService, ErrDestinationExists and ErrNoDestination
	// indicate a change of a table that has, or has not, what it is about.
	ErrServiceExists     = errors.New("service already exists")
	ErrNoService         = errors.New("no such service")
	ErrDestinationExists = errors.New("destination already exists")
	ErrNoDestination     = errors.New("no such destination")
	// ErrNoScheduler indicates a scheduler or persistence engine that the kernel lacks.
	ErrNoScheduler = errors.New("the kernel has no such scheduler or persistence engine")
	// ErrNoIPVS indicates a kernel without IPVS.
	ErrNoIPVS = errors.New("this kernel has no IPVS (ip_vs), neither built in nor as a module")
)

// Protocol of a service.
type Protocol string

// Protocols.
const (
	TCP  Protocol = "TCP"
	UDP  Protocol = "UDP"
	SCTP Protocol = "SCTP"
)

// Forward is how packets get to a destination.
type Forward string

// Ways of forwarding, with the words of ipvsadm's table.
const (
	Masq   Forward = "Masq"
	Route  Forward = "Route"
	Tunnel Forward = "Tunnel"
	// Local is what old kernels make of a destination that is an address of their own.
	Local Forward = "Local"
)

// Encap is how a destination forwarded by [Tunnel] gets its packets. Its zero
// value is IPIP.
type Encap struct {
	// Type is "" (IPIP), "gue" or "gre".
	Type string
	// Port is that of GUE.
	Port uint16
	// Checksum is "" (none), "csum" or "remcsum" (remote checksum offload, of GUE).
	Checksum string
}

// Schedulers are the names that kernels know.
var Schedulers = []string{"rr", "wrr", "lc", "wlc", "lblc", "lblcr", "dh", "sh", "sed", "nq", "fo", "ovf", "mh", "twos"}

// DefaultScheduler is the one of a service that names none.
const DefaultScheduler = "wlc"

// DefaultPersistence is for how long a client keeps its destination where ipvsadm is
// not told.
const DefaultPersistence = 360 * time.Second

// MaxWeight is the greatest weight a destination may have in ip_vs.
const MaxWeight = 1<<31 - 1

// Service is an address and port, or a firewall mark, whose connections are
// distributed.
type Service struct {
	Protocol Protocol
	// Addr is the virtual address and port; invalid for a service by mark.
	Addr netip.AddrPort
	// Mark is the firewall mark of a service by mark, and V6 its family.
	Mark uint32
	V6   bool
	// Scheduler is one of [Schedulers]; "" is [DefaultScheduler].
	Scheduler string
	// Persistent is for how long a client keeps its destination; 0: not.
	Persistent time.Duration
	// Group is the length of the prefix that makes clients one client for
	// persistence: 24 keeps a network of 256 addresses together. 0: each is its own.
	Group int
	// Engine tells clients apart by more than their address: "" or "sip".
	Engine string
	// OnePacket schedules each datagram of a UDP service by itself.
	OnePacket bool
	// Flags are those of the scheduler, bits 0 to 2: for sh and mh, bit 0 looks for
	// another destination where the chosen one has weight 0, bit 1 hashes the port too.
	Flags        uint8
	Destinations []Destination
	// Stats are what [Backend.Read] found.
	Stats Stats
}

// Destination is one real server of a service.
type Destination struct {
	// Addr is its address and port; port 0 keeps that of the service, as services
	// by mark and those of every port have it.
	Addr    netip.AddrPort
	Forward Forward
	Encap   Encap
	// Weight is its share; 0 takes no new connections.
	Weight int
	// Upper is the number of connections from which on it gets no new ones, and
	// Lower the one below which it gets some again; 0: no limit.
	Upper, Lower uint32
	// Active, Inactive and Persistent count its connections, as [Backend.Read]
	// found them: established ones, others, and clients that persistence keeps.
	Active, Inactive, Persistent uint32
	// Stats are what [Backend.Read] found.
	Stats Stats
}

// Stats are counters since the service or destination is there, or since they were
// zeroed, and the kernel's estimates of the present rates.
type Stats struct {
	Conns, InPackets, OutPackets, InBytes, OutBytes uint64
	// Rates are per second.
	ConnRate, InPacketRate, OutPacketRate, InByteRate, OutByteRate uint64
}

// Table is everything a director distributes.
type Table []Service

// Key names a service as ipvsadm prints it.
func (s *Service) Key() string {
	if s.Mark != 0 {
		if s.V6 {
			return fmt.Sprintf("FWM  %d IPv6", s.Mark)
		}
		return fmt.Sprintf("FWM  %d", s.Mark)
	}
	return fmt.Sprintf("%-4s %s", s.Protocol, s.Addr)
}

// is6 tells the family of a service.
func (s *Service) is6() bool { return s.V6 || s.Addr.Addr().Is6() }

// bits is the length of an address of its family.
func (s *Service) bits() int {
	if s.is6() {
		return 128
	}
	return 32
}

// Validate checks a table; the error says which service is wrong.
func (t Table) Validate() error {
	seen := map[string]bool{}
	for i := range t {
		s := &t[i]
		bad := func(format string, args ...any) error {
			return fmt.Errorf("service %s: %s: %w", strings.Join(strings.Fields(s.Key()), " "), fmt.Sprintf(format, args...), ErrInvalid)
		}
		switch {
		case s.Mark == 0 && !s.Addr.IsValid():
			return bad("it has neither an address nor a mark")
		case s.Mark != 0 && s.Addr.IsValid():
			return bad("it has an address and a mark")
		case s.Mark == 0 && s.Protocol != TCP && s.Protocol != UDP && s.Protocol != SCTP:
			return bad("its protocol is %q, not TCP, UDP or SCTP", s.Protocol)
		case s.Mark == 0 && s.Addr.Port() == 0 && s.Persistent == 0:
			return bad("a service of every port has to be persistent")
		case s.Scheduler != "" && !slices.Contains(Schedulers, s.Scheduler):
			return bad("there is no scheduler %q", s.Scheduler)
		case s.Persistent < 0 || s.Persistent%time.Second != 0:
			return bad("it is persistent for %s, not for whole seconds", s.Persistent)
		case s.Group < 0 || s.Group > s.bits():
			return bad("clients are grouped by %d bits, not 1 to %d", s.Group, s.bits())
		case s.OnePacket && s.Mark == 0 && s.Protocol != UDP:
			return bad("only services of UDP are scheduled packet by packet")
		case s.Flags > 7:
			return bad("schedulers have three flags, 1, 2 and 4, not %d", s.Flags)
		case seen[s.Key()]:
			return bad("it is there twice")
		}
		seen[s.Key()] = true
		have := map[netip.AddrPort]bool{}
		for _, d := range s.Destinations {
			switch {
			case !d.Addr.IsValid() || d.Addr.Addr().Is6() != s.is6() && d.Forward != Tunnel:
				return bad("destination %s is not of its family", d.Addr)
			case d.Weight < 0 || d.Weight > MaxWeight:
				return bad("the weight of destination %s is %d, not 0 to %d", d.Addr, d.Weight, MaxWeight)
			case d.Forward != Masq && d.Forward != Route && d.Forward != Tunnel && d.Forward != Local:
				return bad("destination %s is forwarded by %q", d.Addr, d.Forward)
			case d.Forward != Masq && d.Addr.Port() != 0 && s.Mark == 0 && d.Addr.Port() != s.Addr.Port():
				return bad("destination %s has another port than the service, which only Masq can reach", d.Addr)
			case d.Lower > d.Upper:
				return bad("destination %s gets connections again below %d, which is more than its limit of %d", d.Addr, d.Lower, d.Upper)
			case have[d.Addr]:
				return bad("destination %s is there twice", d.Addr)
			}
			have[d.Addr] = true
		}
	}
	return nil
}
