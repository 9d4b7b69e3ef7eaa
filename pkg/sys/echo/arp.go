package echo

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"time"

	"github.com/mdlayher/arp"
	"github.com/mdlayher/ethernet"
	"github.com/mdlayher/packet"
)

// Owners asks on an Ethernet interface who has some IPv4 addresses, and returns the hardware
// addresses that answer in time. It sends ARP probes (RFC 5227), which change no host's cache.
func Owners(ctx context.Context, link *net.Interface, ips []netip.Addr, wait time.Duration) (map[netip.Addr]net.HardwareAddr, error) {
	c, err := packet.Listen(link, packet.Raw, int(ethernet.EtherTypeARP), nil)
	if err != nil {
		return nil, fmt.Errorf("packet socket on %s: %w", link.Name, err)
	}
	defer c.Close()
	for _, ip := range ips {
		frame, err := probeFrame(link.HardwareAddr, ip)
		if err == nil {
			_, err = c.WriteTo(frame, &packet.Addr{HardwareAddr: ethernet.Broadcast})
		}
		if err != nil {
			return nil, fmt.Errorf("asking who has %s: %w", ip, err)
		}
	}
	if err := c.SetReadDeadline(time.Now().Add(wait)); err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { _ = c.SetReadDeadline(time.Unix(1, 0)) })()
	owners := map[netip.Addr]net.HardwareAddr{}
	for buf := make([]byte, 1600); len(owners) < len(ips); {
		n, _, err := c.ReadFrom(buf)
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return owners, ctx.Err()
		}
		if err != nil {
			return nil, fmt.Errorf("reading ARP answers on %s: %w", link.Name, err)
		}
		var f ethernet.Frame
		var p arp.Packet
		if f.UnmarshalBinary(buf[:n]) == nil && p.UnmarshalBinary(f.Payload) == nil && slices.Contains(ips, p.SenderIP) && !bytes.Equal(p.SenderHardwareAddr, link.HardwareAddr) {
			owners[p.SenderIP] = p.SenderHardwareAddr
		}
	}
	return owners, nil
}

func probeFrame(from net.HardwareAddr, ip netip.Addr) ([]byte, error) {
	p, err := arp.NewPacket(arp.OperationRequest, from, netip.IPv4Unspecified(), make(net.HardwareAddr, 6), ip)
	if err != nil {
		return nil, err
	}
	b, err := p.MarshalBinary()
	if err != nil {
		return nil, err
	}
	return (&ethernet.Frame{Destination: ethernet.Broadcast, Source: from, EtherType: ethernet.EtherTypeARP, Payload: b}).MarshalBinary()
}
