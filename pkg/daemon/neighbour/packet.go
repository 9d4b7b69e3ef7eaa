package neighbour

import (
	"bytes"
	"encoding/binary"
	"net"
	"net/netip"

	"golang.org/x/net/bpf"

	"github.com/quorate/quorate/pkg/node/claim"
	"github.com/quorate/quorate/pkg/sys/arp"
)

// A notice is an ordinary probe with six bytes that other hosts ignore: the target hardware
// address of an ARP request, or the nonce option (RFC 3971) of a neighbour solicitation.
// They are mark, and then the sender's rank.
var mark = [4]byte{0x02, 'Q', 'o', 'r'}

func tag(rank int) []byte { return binary.BigEndian.AppendUint16(bytes.Clone(mark[:]), uint16(rank)) }

func notice(b []byte) (c claim.Claim, ok bool) {
	if len(b) != 6 || !bytes.HasPrefix(b, mark[:]) {
		return c, false
	}
	return claim.Claim{Kind: claim.Notice, Rank: int(binary.BigEndian.Uint16(b[4:]))}, true
}

// arpProbe has no tag unless it is a notice.
func arpProbe(from net.HardwareAddr, ip netip.Addr, tag []byte) arp.Message {
	m := arp.Probe(from, ip)
	m.To = tag
	return m
}

// heard is a claim on an address. from is nil if the packet names no hardware address.
type heard struct {
	claim.Claim
	ip   netip.Addr
	from net.HardwareAddr
}

func claimOf(m arp.Message) (h heard, ok bool) {
	if h.ip, h.from = m.FromIP, m.From; m.FromIP.IsUnspecified() {
		h.ip = m.ToIP
		h.Claim, ok = notice(m.To)
		return h, ok
	}
	if m.FromIP == m.ToIP {
		h.Kind = claim.Announcement
	}
	return h, h.Kind == claim.Announcement || m.Reply
}

// Offsets in an ARP packet for Ethernet and IPv4.
const (
	arpSenderIP       = 14
	arpTargetHardware = 18
	arpLength         = 28
)

// arpFilter passes notices, and packets from these addresses. The rest of a busy network's
// ARP traffic never wakes the daemon.
func arpFilter(ips []netip.Addr) ([]bpf.RawInstruction, error) {
	passIf := func(value [4]byte) []bpf.Instruction {
		return []bpf.Instruction{bpf.JumpIf{Cond: bpf.JumpEqual, Val: binary.BigEndian.Uint32(value[:]), SkipFalse: 1}, bpf.RetConstant{Val: arpLength}}
	}
	program := append([]bpf.Instruction{bpf.LoadAbsolute{Off: arpTargetHardware, Size: 4}}, passIf(mark)...)
	program = append(program, bpf.LoadAbsolute{Off: arpSenderIP, Size: 4})
	if len(ips) > maxFiltered {
		return bpf.Assemble([]bpf.Instruction{bpf.RetConstant{Val: arpLength}})
	}
	for _, ip := range ips {
		program = append(program, passIf(ip.As4())...)
	}
	return bpf.Assemble(append(program, bpf.RetConstant{}))
}

// maxFiltered keeps a filter within the memory that the kernel allows a socket for it.
const maxFiltered = 200

// Neighbour discovery (RFC 4861).
const (
	solicitation, advertisement         = 135, 136
	sourceOption, targetOption, nonce   = 1, 2, 14
	solicitedFlag                       = 0x40
	discoveryHeader, discoveryOptionLen = 24, 8
)

// solicit is arpProbe for IPv6.
func solicit(from net.HardwareAddr, ip netip.Addr, tag []byte) []byte {
	b := arp.Solicitation(from, ip)
	if tag != nil {
		b = append(append(b, nonce, 1), tag...)
	}
	return b
}

func parseDiscovery(b []byte) (h heard, ok bool) {
	if len(b) < discoveryHeader || b[0] != solicitation && b[0] != advertisement {
		return h, false
	}
	h.ip = netip.AddrFrom16([16]byte(b[8:discoveryHeader]))
	if ok = b[0] == advertisement; ok && b[4]&solicitedFlag == 0 {
		h.Kind = claim.Announcement
	}
	for options := b[discoveryHeader:]; len(options) >= discoveryOptionLen; {
		size := int(options[1]) * discoveryOptionLen
		if size == 0 || size > len(options) {
			return h, false
		}
		switch value := options[2:size]; {
		case options[0] == sourceOption, options[0] == targetOption:
			h.from = bytes.Clone(value)
		case options[0] == nonce && b[0] == solicitation:
			h.Claim, ok = notice(value)
		}
		options = options[size:]
	}
	return h, ok
}
