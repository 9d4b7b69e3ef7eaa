package pathprobe

import (
	"encoding/binary"
	"net/netip"
	"slices"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/health/clientpath"
	"github.com/quorate/quorate/pkg/sys/arp"
)

const (
	flagSYN, flagRST, flagACK = 0x02, 0x04, 0x10
	// advertisement is the ICMPv6 type that answers a solicitation.
	advertisement = 136
)

var order = binary.BigEndian

// frame is a packet with what its Ethernet header is to say.
type frame struct {
	protocol uint16
	to       [6]byte
	data     []byte
}

func checksum(parts ...[]byte) uint16 {
	var sum uint32
	for _, b := range parts { // each has an even length
		for ; len(b) > 1; b = b[2:] {
			sum += uint32(order.Uint16(b))
		}
	}
	sum = sum>>16 + sum&0xffff
	return ^uint16(sum + sum>>16)
}

// ipFrame puts a header before a payload, whose checksum it fills in at an offset.
func ipFrame(mac [6]byte, from, to netip.Addr, protocol byte, payload []byte, sumAt int) frame {
	const hops = 255 // neighbor discovery requires it
	ends, size := append(from.AsSlice(), to.AsSlice()...), byte(len(payload))
	order.PutUint16(payload[sumAt:], checksum(ends, []byte{0, protocol, 0, size}, payload))
	if to.Is6() {
		return frame{unix.ETH_P_IPV6, mac, slices.Concat([]byte{0x60, 0, 0, 0, 0, size, protocol, hops}, ends, payload)}
	}
	data := slices.Concat([]byte{0x45, 0, 0, 20 + size, 0, 0, 0x40, 0, hops, protocol, 0, 0}, ends, payload)
	order.PutUint16(data[10:], checksum(data[:20]))
	return frame{unix.ETH_P_IP, mac, data}
}

// segment makes a SYN, an RST or an ACK. A SYN names a segment size, without which firewalls take it for forged.
func segment(mac [6]byte, from, to netip.AddrPort, sequence, ack uint32, flags byte) frame {
	b := order.AppendUint32(order.AppendUint16(order.AppendUint16(make([]byte, 0, 24), from.Port()), to.Port()), sequence)
	b = append(order.AppendUint32(b, ack), 5<<4, flags, 0xfa, 0xf0, 0, 0, 0, 0)
	if flags == flagSYN {
		b = order.AppendUint16(append(b, 2, 4), 1220)
		b[12] = 6 << 4
	}
	return ipFrame(mac, from.Addr(), to.Addr(), unix.IPPROTO_TCP, b, 16)
}

// solicitation asks who has an address: the machine with a hardware address, or all if that is zero.
func solicitation(link clientpath.Link, ip netip.Addr, mac [6]byte) frame {
	own, to := link.Own.Addr(), ip
	if ip.Is4() {
		if mac == [6]byte{} {
			mac = [6]byte{0xff, 0xff, 0xff, 0xff, 0xff, 0xff}
		}
		data, _ := arp.Message{From: link.MAC[:], FromIP: own, ToIP: ip}.Marshal() // the addresses are of the right sizes
		return frame{unix.ETH_P_ARP, mac, data}
	}
	if mac == [6]byte{} {
		group := [16]byte(arp.SolicitedGroup(ip))
		to, mac = netip.AddrFrom16(group), [6]byte{0x33, 0x33, group[12], group[13], group[14], group[15]}
	}
	return ipFrame(mac, own, to, unix.IPPROTO_ICMPV6, arp.Solicitation(link.MAC[:], ip), 2)
}

// reply is an answer: from a TCP port, or with port 0 from a neighbor.
type reply struct {
	from, to      netip.AddrPort
	flags         byte
	sequence, ack uint32
}

func parse(protocol uint16, b []byte) (r reply, ok bool) {
	var from, to netip.Addr
	var next byte
	switch {
	case protocol == unix.ETH_P_ARP:
		m, ok := arp.Parse(b)
		return reply{from: netip.AddrPortFrom(m.FromIP, 0)}, ok && m.Reply
	case protocol == unix.ETH_P_IP && len(b) >= 20 && len(b) >= int(b[0]&15)*4:
		from, to, next, b = netip.AddrFrom4([4]byte(b[12:])), netip.AddrFrom4([4]byte(b[16:])), b[9], b[int(b[0]&15)*4:]
	case protocol == unix.ETH_P_IPV6 && len(b) >= 40:
		from, to, next, b = netip.AddrFrom16([16]byte(b[8:])), netip.AddrFrom16([16]byte(b[24:])), b[6], b[40:]
	}
	switch {
	case next == unix.IPPROTO_ICMPV6 && len(b) >= 24 && b[0] == advertisement:
		return reply{from: netip.AddrPortFrom(netip.AddrFrom16([16]byte(b[8:])), 0)}, true
	case next == unix.IPPROTO_TCP && len(b) >= 20 && order.Uint16(b) != 0:
		return reply{netip.AddrPortFrom(from, order.Uint16(b)), netip.AddrPortFrom(to, order.Uint16(b[2:])), b[13], order.Uint32(b[4:]), order.Uint32(b[8:])}, true
	}
	return r, false
}

// filter passes ARP, neighbor advertisements, and the TCP segments that acknowledge a number.
func filter(ack uint32) []bpf.Instruction {
	return []bpf.Instruction{
		bpf.LoadExtension{Num: bpf.ExtProto},
		bpf.JumpIf{Val: unix.ETH_P_ARP, SkipTrue: 12},
		bpf.JumpIf{Val: unix.ETH_P_IPV6, SkipTrue: 4},
		bpf.JumpIf{Val: unix.ETH_P_IP, SkipFalse: 11},
		bpf.LoadMemShift{Off: 0},
		bpf.LoadIndirect{Off: 8, Size: 4},
		bpf.Jump{Skip: 6},
		bpf.LoadAbsolute{Off: 6, Size: 1},
		bpf.JumpIf{Val: unix.IPPROTO_ICMPV6, SkipFalse: 3},
		bpf.LoadAbsolute{Off: 40, Size: 1},
		bpf.JumpIf{Val: advertisement, SkipTrue: 3},
		bpf.RetConstant{Val: 0},
		bpf.LoadAbsolute{Off: 48, Size: 4},
		bpf.JumpIf{Val: ack, SkipFalse: 1},
		bpf.RetConstant{Val: 128},
		bpf.RetConstant{Val: 0},
	}
}
