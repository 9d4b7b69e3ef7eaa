// Package arp asks and tells the neighbours on a link who has an address: by ARP (RFC 826),
// and by the solicitations of IPv6 (RFC 4861).
package arp

import (
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/mdlayher/arp"
	"golang.org/x/sys/unix"
)

// ethernetLength is that of a hardware address. InfiniBand's are longer.
const ethernetLength = 6

// Message is an ARP request or reply. A missing hardware address is sent as zeros.
type Message struct {
	Reply        bool
	From, To     net.HardwareAddr
	FromIP, ToIP netip.Addr
}

// Probe asks who has an address, from no address (RFC 5227), so it changes no host's cache.
func Probe(from net.HardwareAddr, ip netip.Addr) Message {
	return Message{From: from, FromIP: netip.IPv4Unspecified(), ToIP: ip}
}

// Marshal returns the message without the link's header.
func (m Message) Marshal() ([]byte, error) {
	operation, to := arp.OperationRequest, make(net.HardwareAddr, len(m.From))
	if copy(to, m.To); m.Reply {
		operation = arp.OperationReply
	}
	p, err := arp.NewPacket(operation, m.From, m.FromIP, to, m.ToIP)
	if err != nil {
		return nil, fmt.Errorf("ARP for %s: %w", m.ToIP, err)
	}
	if len(m.From) != ethernetLength {
		p.HardwareType = unix.ARPHRD_INFINIBAND
	}
	return p.MarshalBinary()
}

// Parse reads a message for Ethernet and IPv4.
func Parse(b []byte) (m Message, ok bool) {
	var p arp.Packet
	if len(b) < 6 || b[4] != ethernetLength || b[5] != net.IPv4len || p.UnmarshalBinary(b) != nil {
		return m, false
	}
	return Message{p.Operation == arp.OperationReply, p.SenderHardwareAddr, p.TargetHardwareAddr, p.SenderIP, p.TargetIP}, true
}

// Solicitation asks on Ethernet who has an IPv6 address. The kernel fills in the checksum.
func Solicitation(from net.HardwareAddr, ip netip.Addr) []byte {
	const solicitation, sourceOption = 135, 1
	return slices.Concat([]byte{solicitation, 0, 0, 0, 0, 0, 0, 0}, ip.AsSlice(), []byte{sourceOption, 1}, from)
}

// SolicitedGroup is the multicast group that the owner of an IPv6 address has joined.
func SolicitedGroup(ip netip.Addr) net.IP {
	group := net.ParseIP("ff02::1:ff00:0")
	copy(group[13:], ip.AsSlice()[13:])
	return group
}
