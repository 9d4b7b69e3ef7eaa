package director

import (
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"slices"

	"github.com/mdlayher/ethernet"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sys/arp"
)

// asker asks neighbours on one interface for their hardware address, by ARP or by IPv6
// neighbour discovery. Their kernels answer, so neither load nor a firewall for IP
// silences them, and an answer proves both directions.
type asker struct {
	fd    int
	index int
	name  string
	mac   net.HardwareAddr
	own   netip.Addr
	// known are those who answered last time; they are asked without a broadcast.
	known map[netip.Addr]net.HardwareAddr
}

// The ICMPv6 type of an advertisement, and the flag of one that answers a solicitation.
const (
	advertisement = 136
	solicited     = 0x40
)

// arpProtocol is the EtherType of ARP in the byte order of the network.
var arpProtocol = binary.NativeEndian.Uint16([]byte{0x08, 0x06})

// onlyReplies keeps other hosts' ARP requests (a reply has operation 2) from filling the socket's buffer.
var onlyReplies = []unix.SockFilter{
	{Code: unix.BPF_LD | unix.BPF_H | unix.BPF_ABS, K: 6},
	{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: 2, Jf: 1},
	{Code: unix.BPF_RET | unix.BPF_K, K: 128},
	{Code: unix.BPF_RET | unix.BPF_K},
}

func newAsker(f front) (*asker, error) {
	const flags = unix.SOCK_NONBLOCK | unix.SOCK_CLOEXEC
	a := &asker{index: f.index, name: f.name, mac: net.HardwareAddr(f.mac), own: f.own.Addr(), known: map[netip.Addr]net.HardwareAddr{}}
	var err error
	if a.own.Is4() {
		if a.fd, err = unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|flags, 0); err != nil {
			return nil, err
		}
		err = errors.Join(
			unix.SetsockoptSockFprog(a.fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: uint16(len(onlyReplies)), Filter: &onlyReplies[0]}),
			unix.Bind(a.fd, &unix.SockaddrLinklayer{Protocol: arpProtocol, Ifindex: a.index}))
	} else {
		if a.fd, err = unix.Socket(unix.AF_INET6, unix.SOCK_RAW|flags, unix.IPPROTO_ICMPV6); err != nil {
			return nil, err
		}
		var blocked unix.ICMPv6Filter
		for i := range blocked.Data {
			blocked.Data[i] = ^uint32(0)
		}
		blocked.Data[advertisement/32] &^= 1 << (advertisement % 32)
		err = errors.Join(
			unix.SetsockoptICMPv6Filter(a.fd, unix.IPPROTO_ICMPV6, unix.ICMPV6_FILTER, &blocked),
			unix.SetsockoptInt(a.fd, unix.IPPROTO_IPV6, unix.IPV6_MULTICAST_HOPS, 255),
			unix.BindToDevice(a.fd, a.name))
	}
	if err != nil {
		a.close()
		return nil, err
	}
	return a, nil
}

func (a *asker) close() { _ = unix.Close(a.fd) }

// ask sends one question. One that cannot be sent is one without an answer.
func (a *asker) ask(who netip.Addr) {
	if who.Is6() {
		_ = unix.Sendto(a.fd, arp.Solicitation(a.mac, who), 0, &unix.SockaddrInet6{Addr: [16]byte(arp.SolicitedGroup(who)), ZoneId: uint32(a.index)})
		return
	}
	to := &unix.SockaddrLinklayer{Protocol: arpProtocol, Ifindex: a.index, Halen: uint8(len(a.mac))}
	copy(to.Addr[:], ethernet.Broadcast)
	copy(to.Addr[:], a.known[who])
	if message, err := (arp.Message{From: a.mac, FromIP: a.own, ToIP: who}).Marshal(); err == nil {
		_ = unix.Sendto(a.fd, message, 0, to)
	}
}

// maxAnswers bounds the work of one round under a flood.
const maxAnswers = 1024

// answers returns those of the asked who have answered since the last call. The answers
// wait in the kernel, so it does not matter when this process gets to run.
func (a *asker) answers(asked []netip.Addr) (heard []netip.Addr) {
	for _, who := range asked {
		delete(a.known, who)
	}
	var buf [128]byte
	for range maxAnswers {
		n, err := unix.Read(a.fd, buf[:])
		if errors.Is(err, unix.EAGAIN) {
			break
		}
		if who, mac := answerer(buf[:max(n, 0)], a.own); slices.Contains(asked, who) && !slices.Contains(heard, who) {
			heard, a.known[who] = append(heard, who), mac
		}
	}
	return heard
}

// answerer returns who answers a question of own with this message, if it is an answer.
func answerer(message []byte, own netip.Addr) (netip.Addr, net.HardwareAddr) {
	switch m, ok := arp.Parse(message); {
	case own.Is6() && len(message) >= 24 && message[0] == advertisement && message[4]&solicited != 0:
		return netip.AddrFrom16([16]byte(message[8:24])), nil
	case ok && m.Reply && m.ToIP == own:
		return m.FromIP, m.From
	}
	return netip.Addr{}, nil
}

// hasCarrier reports whether the interface is up and has a link.
func (a *asker) hasCarrier() bool {
	r, err := unix.NewIfreq(a.name)
	return err == nil && unix.IoctlIfreq(a.fd, unix.SIOCGIFFLAGS, r) == nil && r.Uint16()&unix.IFF_RUNNING != 0
}
