package arp

import (
	"encoding/binary"
	"fmt"
	"net"
	"unsafe"

	"github.com/mdlayher/ethernet"
	"github.com/mdlayher/packet"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"
)

// Socket speaks ARP on one interface, of Ethernet or InfiniBand (RFC 4391, section 9.2).
// The kernel makes the link's header.
type Socket struct {
	*packet.Conn
	name string
	// everybody is a struct sockaddr_ll (packet(7)), whose Go types have room for only 8 octets.
	everybody []byte
}

// Open returns a socket that only sends, so that nothing piles up in it.
func Open(link *net.Interface) (*Socket, error) { return open(link, 0, nil) }

// Listen returns a socket that also receives what passes a filter, or all without one.
func Listen(link *net.Interface, filter []bpf.RawInstruction) (*Socket, error) {
	return open(link, unix.ETH_P_ARP, &packet.Config{Filter: filter})
}

func open(link *net.Interface, protocol int, config *packet.Config) (s *Socket, err error) {
	broadcast := ethernet.Broadcast
	if len(link.HardwareAddr) != ethernetLength {
		if broadcast, err = linkBroadcast(link.Index); err != nil {
			return nil, fmt.Errorf("broadcast address of %s: %w", link.Name, err)
		}
	}
	to := binary.NativeEndian.AppendUint16(nil, unix.AF_PACKET)
	to = binary.BigEndian.AppendUint16(to, unix.ETH_P_ARP)
	to = binary.NativeEndian.AppendUint32(to, uint32(link.Index))
	to = append(append(to, 0, 0, 0, byte(len(broadcast))), broadcast...)
	to = append(to, make([]byte, max(0, unix.SizeofSockaddrLinklayer-len(to)))...)
	c, err := packet.Listen(link, packet.Datagram, protocol, config)
	if err != nil {
		return nil, fmt.Errorf("packet socket on %s: %w", link.Name, err)
	}
	return &Socket{c, link.Name, to}, nil
}

// Broadcast sends a message to all neighbours. On a stalled interface it waits until the write deadline.
func (s *Socket) Broadcast(m Message) error {
	b, err := m.Marshal()
	if err != nil {
		return err
	}
	raw, err := s.SyscallConn()
	if err != nil {
		return err
	}
	var errno unix.Errno
	err = raw.Write(func(fd uintptr) bool {
		_, _, errno = unix.Syscall6(unix.SYS_SENDTO, fd, uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)), 0, uintptr(unsafe.Pointer(&s.everybody[0])), uintptr(len(s.everybody)))
		return errno != unix.EAGAIN
	})
	if err == nil && errno != 0 {
		err = errno
	}
	if err != nil {
		return fmt.Errorf("sending ARP for %s on %s: %w", m.ToIP, s.name, err)
	}
	return nil
}

// Receive waits for a packet. ok is false if that is no message for Ethernet and IPv4.
func (s *Socket) Receive() (m Message, ok bool, err error) {
	var buf [64]byte
	n, _, err := s.ReadFrom(buf[:])
	m, ok = Parse(buf[:max(n, 0)])
	return m, ok, err
}

// linkBroadcast asks for IFLA_BROADCAST, which package netlink does not keep.
func linkBroadcast(index int) (net.HardwareAddr, error) {
	req := nl.NewNetlinkRequest(unix.RTM_GETLINK, unix.NLM_F_ACK)
	msg := nl.NewIfInfomsg(unix.AF_UNSPEC)
	msg.Index = int32(index)
	req.AddData(msg)
	answers, err := req.Execute(unix.NETLINK_ROUTE, unix.RTM_NEWLINK)
	if err != nil {
		return nil, err
	}
	for _, m := range answers {
		attrs, _ := nl.ParseRouteAttr(m[min(len(m), unix.SizeofIfInfomsg):])
		for _, a := range attrs {
			if a.Attr.Type == unix.IFLA_BROADCAST {
				return a.Value, nil
			}
		}
	}
	return nil, unix.ENODATA
}
