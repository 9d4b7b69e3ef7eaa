package agents

import (
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"unsafe"

	"github.com/mdlayher/arp"
	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// newDatagramARP is newARP for InfiniBand (RFC 4391, section 9.2): the kernel makes the
// link's header, and the broadcast address differs from link to link.
func newDatagramARP(at *netlink.LinkAttrs, hardwareType uint16, ip netip.Addr) (*announcer, error) {
	broadcast, err := linkBroadcast(at.Index)
	if err != nil {
		return nil, fmt.Errorf("broadcast address of %s: %w", at.Name, err)
	}
	// This is struct sockaddr_ll (packet(7)), whose Go types have room for only 8 octets.
	to := binary.NativeEndian.AppendUint16(nil, unix.AF_PACKET)
	to = binary.BigEndian.AppendUint16(to, unix.ETH_P_ARP)
	to = binary.NativeEndian.AppendUint32(to, uint32(at.Index))
	to = append(append(to, 0, 0, 0, byte(len(broadcast))), broadcast...)
	to = append(to, make([]byte, max(0, unix.SizeofSockaddrLinklayer-len(to)))...)
	request, err := arpMessage(hardwareType, arp.OperationRequest, at.HardwareAddr, make(net.HardwareAddr, len(at.HardwareAddr)), ip)
	if err != nil {
		return nil, err
	}
	reply, err := arpMessage(hardwareType, arp.OperationReply, at.HardwareAddr, at.HardwareAddr, ip)
	if err != nil {
		return nil, err
	}
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return nil, fmt.Errorf("packet socket on %s: %w", at.Name, err)
	}
	write := func(b []byte) func() error {
		return func() error {
			if _, _, errno := unix.Syscall6(unix.SYS_SENDTO, uintptr(fd), uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)), 0, uintptr(unsafe.Pointer(&to[0])), uintptr(len(to))); errno != 0 {
				return fmt.Errorf("sending ARP for %s on %s: %w", ip, at.Name, errno)
			}
			return nil
		}
	}
	return &announcer{frames: []func() error{write(request), write(reply)}, close: func() { _ = unix.Close(fd) }}, nil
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
