package ipvs

import (
	"encoding/binary"
	"fmt"
	"math/bits"
	"net/netip"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// Commands of the generic netlink family IPVS (linux/ip_vs.h).
const (
	cmdNewService = iota + 1
	cmdSetService
	cmdDelService
	cmdGetService
	cmdNewDest
	cmdSetDest
	cmdDelDest
	cmdGetDest
	cmdNewDaemon
	cmdDelDaemon
	cmdGetDaemon
	cmdSetConfig
	cmdGetConfig
	cmdSetInfo
	cmdGetInfo
	cmdZero
	cmdFlush
)

// Attributes of a message.
const (
	attrService = iota + 1
	attrDest
	attrDaemon
	attrTimeoutTCP
	attrTimeoutTCPFin
	attrTimeoutUDP
)

// Attributes of a service.
const (
	svcFamily = iota + 1
	svcProtocol
	svcAddr
	svcPort
	svcMark
	svcScheduler
	svcFlags
	svcTimeout
	svcNetmask
	svcStats
	svcEngine
	svcStats64
)

// Attributes of a destination.
const (
	destAddr = iota + 1
	destPort
	destForward
	destWeight
	destUpper
	destLower
	destActive
	destInactive
	destPersistent
	destStats
	destFamily
	destStats64
	destTunType
	destTunPort
	destTunFlags
)

// Flags of a service.
const (
	flagPersistent = 0x1
	flagOnePacket  = 0x4
	flagScheduler  = 3 // the lowest of three bits that belong to the scheduler
)

// What the kernel's numbers mean, by number.
var (
	forwards  = []Forward{Masq, Local, Tunnel, Route}
	encaps    = []string{"", "gue", "gre"}
	checksums = []string{"", "csum", "remcsum"}
	protocols = map[Protocol]uint16{TCP: unix.IPPROTO_TCP, UDP: unix.IPPROTO_UDP, SCTP: unix.IPPROTO_SCTP}
)

// index is where a slice holds a value that a valid table has.
func index[T comparable](of []T, v T) int {
	for i := range of {
		if of[i] == v {
			return i
		}
	}
	return 0
}

// address is one in the kernel's union of IPv4 and IPv6.
func address(a netip.Addr) []byte {
	var b [16]byte
	copy(b[:], a.AsSlice())
	return b[:]
}

func family(v6 bool) uint16 {
	if v6 {
		return unix.AF_INET6
	}
	return unix.AF_INET
}

// port is a number in the byte order of the network.
func port(n uint16) []byte { return binary.BigEndian.AppendUint16(nil, n) }

// encodeKey writes what names a service.
func (s *Service) encodeKey(e *attrs) {
	e.bytes(svcFamily, short16(family(s.is6())))
	if s.Mark != 0 {
		e.native(svcMark, s.Mark)
		return
	}
	e.bytes(svcProtocol, short16(protocols[s.Protocol]))
	e.bytes(svcAddr, address(s.Addr.Addr()))
	e.bytes(svcPort, port(s.Addr.Port()))
}

// encode writes a service whole.
func (s *Service) encode(e *attrs) {
	s.encodeKey(e)
	e.text(svcScheduler, s.scheduler())
	flags := uint32(s.Flags) << flagScheduler
	if s.Persistent > 0 {
		flags |= flagPersistent
	}
	if s.OnePacket {
		flags |= flagOnePacket
	}
	e.bytes(svcFlags, binary.NativeEndian.AppendUint32(binary.NativeEndian.AppendUint32(nil, flags), ^uint32(0)))
	e.native(svcTimeout, uint32(s.Persistent/time.Second))
	if s.is6() {
		e.native(svcNetmask, uint32(s.group()))
	} else {
		e.bytes(svcNetmask, binary.BigEndian.AppendUint32(nil, ^uint32(0)<<(32-s.group())))
	}
	if s.Engine != "" {
		e.text(svcEngine, s.Engine)
	}
}

// encode writes a destination; key leaves out what does not name it.
func (d Destination) encode(e *attrs, key bool) {
	e.bytes(destFamily, short16(family(d.Addr.Addr().Is6())))
	e.bytes(destAddr, address(d.Addr.Addr()))
	e.bytes(destPort, port(d.Addr.Port()))
	if key {
		return
	}
	e.native(destForward, uint32(index(forwards, d.Forward)))
	e.native(destWeight, uint32(d.Weight))
	e.native(destUpper, d.Upper)
	e.native(destLower, d.Lower)
	if d.Forward == Tunnel && d.Encap != (Encap{}) {
		e.bytes(destTunType, []byte{uint8(index(encaps, d.Encap.Type))})
		e.bytes(destTunPort, port(d.Encap.Port))
		e.bytes(destTunFlags, short16(uint16(index(checksums, d.Encap.Checksum))))
	}
}

// encode writes the message of a change, and says by which command it goes.
func (c Change) encode() (cmd uint8, data []byte) {
	cmd = [...]uint8{cmdNewService, cmdSetService, cmdDelService, cmdNewDest, cmdSetDest, cmdDelDest}[c.Do]
	var e attrs
	e.nest(attrService, func() {
		if c.Do == AddService || c.Do == EditService {
			c.Service.encode(&e)
		} else {
			c.Service.encodeKey(&e)
		}
	})
	if c.Do >= AddDestination {
		e.nest(attrDest, func() { c.Destination.in(&c.Service).encode(&e, c.Do == DeleteDestination) })
	}
	return cmd, e
}

// decodeAddress reads the kernel's union.
func decodeAddress(b []byte, fam uint16) (netip.Addr, error) {
	n := 4
	if fam == unix.AF_INET6 {
		n = 16
	}
	if len(b) < n {
		return netip.Addr{}, fmt.Errorf("an address of %d bytes", len(b))
	}
	a, _ := netip.AddrFromSlice(b[:n])
	return a, nil
}

func decodePort(b []byte) uint16 {
	if len(b) < 2 {
		return 0
	}
	return binary.BigEndian.Uint16(b)
}

// name reads a number that stands for one of a list.
func name[T any](of []T, n int, what string) (v T, err error) {
	if n >= len(of) {
		return v, fmt.Errorf("%s %d is not known here", what, n)
	}
	return of[n], nil
}

// decodeService reads the first service of a message; there is none in some.
func decodeService(data []byte) (s Service, err error) {
	var fam, proto uint16
	var addr, at, mask []byte
	var flags uint32
	err = nested(data, attrService, func(typ uint16, v []byte) error {
		switch typ {
		case svcFamily:
			fam = uint16(native(v))
		case svcProtocol:
			proto = uint16(native(v))
		case svcAddr:
			addr = v
		case svcPort:
			at = v
		case svcMark:
			s.Mark = uint32(native(v))
		case svcScheduler:
			s.Scheduler = text(v)
		case svcFlags:
			if len(v) >= 4 {
				flags = uint32(native(v[:4]))
			}
		case svcTimeout:
			s.Persistent = time.Duration(native(v)) * time.Second
		case svcNetmask:
			mask = v
		case svcEngine:
			s.Engine = text(v)
		case svcStats:
			if s.Stats == (Stats{}) {
				return s.Stats.decode(v)
			}
		case svcStats64:
			return s.Stats.decode(v)
		}
		return nil
	})
	if err != nil {
		return s, err
	}
	s.OnePacket, s.Flags = flags&flagOnePacket != 0, uint8(flags>>flagScheduler)&7
	if flags&flagPersistent == 0 {
		s.Persistent = 0
	}
	if s.Mark != 0 {
		s.V6 = fam == unix.AF_INET6
	} else {
		a, err := decodeAddress(addr, fam)
		if err != nil {
			return s, err
		}
		s.Addr = netip.AddrPortFrom(a, decodePort(at))
		for p, n := range protocols {
			if n == proto {
				s.Protocol = p
			}
		}
		if s.Protocol == "" {
			return s, fmt.Errorf("protocol %d is not known here", proto)
		}
	}
	if len(mask) == 4 && s.Persistent > 0 {
		if s.is6() {
			s.Group = int(binary.NativeEndian.Uint32(mask))
		} else {
			s.Group = bits.OnesCount32(binary.BigEndian.Uint32(mask))
		}
		if s.Group == s.bits() {
			s.Group = 0
		}
	}
	return s, nil
}

// decodeDestination reads the destination of a message; fam is that of its service.
func decodeDestination(data []byte, fam uint16) (x Destination, err error) {
	var addr, at []byte
	err = nested(data, attrDest, func(typ uint16, v []byte) (err error) {
		switch typ {
		case destFamily:
			if f := uint16(native(v)); f != 0 {
				fam = f
			}
		case destAddr:
			addr = v
		case destPort:
			at = v
		case destForward:
			x.Forward, err = name(forwards, int(native(v)&7), "way of forwarding")
		case destWeight:
			x.Weight = int(native(v))
		case destUpper:
			x.Upper = uint32(native(v))
		case destLower:
			x.Lower = uint32(native(v))
		case destActive:
			x.Active = uint32(native(v))
		case destInactive:
			x.Inactive = uint32(native(v))
		case destPersistent:
			x.Persistent = uint32(native(v))
		case destStats:
			if x.Stats == (Stats{}) {
				return x.Stats.decode(v)
			}
		case destStats64:
			return x.Stats.decode(v)
		case destTunType:
			x.Encap.Type, err = name(encaps, int(native(v)), "encapsulation")
		case destTunPort:
			x.Encap.Port = decodePort(v)
		case destTunFlags:
			x.Encap.Checksum, err = name(checksums, int(native(v)), "checksum of a tunnel")
		}
		return err
	})
	if err != nil {
		return x, err
	}
	a, err := decodeAddress(addr, fam)
	x.Addr = netip.AddrPortFrom(a, decodePort(at))
	return x, err
}

// decode reads counters: all of 64 bits, or all but the bytes of 32.
func (s *Stats) decode(data []byte) error {
	to := [...]*uint64{&s.Conns, &s.InPackets, &s.OutPackets, &s.InBytes, &s.OutBytes,
		&s.ConnRate, &s.InPacketRate, &s.OutPacketRate, &s.InByteRate, &s.OutByteRate}
	return each(data, func(typ uint16, v []byte) error {
		if n := int(typ) - 1; n >= 0 && n < len(to) {
			*to[n] = native(v)
		}
		return nil
	})
}

// nested calls f for each attribute inside one of a message.
func nested(data []byte, attr uint16, f func(typ uint16, v []byte) error) error {
	found := false
	err := each(data, func(typ uint16, v []byte) error {
		if typ != attr || found {
			return nil
		}
		found = true
		return each(v, f)
	})
	if err == nil && !found {
		err = fmt.Errorf("a message without attribute %d", attr)
	}
	return err
}

// SchedFlags are the names of a scheduler's flags, joined by commas.
func (s *Service) SchedFlags() string {
	var out []string
	for i := range 3 {
		if s.Flags&(1<<i) != 0 {
			out = append(out, schedFlag(s.scheduler(), i))
		}
	}
	return strings.Join(out, ",")
}

func schedFlag(scheduler string, i int) string {
	if i < 2 && (scheduler == "sh" || scheduler == "mh") {
		return scheduler + [...]string{"-fallback", "-port"}[i]
	}
	return fmt.Sprintf("flag-%d", i+1)
}
