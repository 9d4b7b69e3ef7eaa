package arp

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
)

// Owners asks on an Ethernet interface who has some IPv4 addresses, and returns the hardware
// addresses that answer in time. It sends ARP probes (RFC 5227), which change no host's cache.
func Owners(ctx context.Context, link *net.Interface, ips []netip.Addr, wait time.Duration) (map[netip.Addr]net.HardwareAddr, error) {
	c, err := Listen(link, nil)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	for _, ip := range ips {
		if err := c.Broadcast(Probe(link.HardwareAddr, ip)); err != nil {
			return nil, err
		}
	}
	if err := c.SetReadDeadline(time.Now().Add(wait)); err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { _ = c.SetReadDeadline(time.Unix(1, 0)) })()
	owners := map[netip.Addr]net.HardwareAddr{}
	for len(owners) < len(ips) {
		m, ok, err := c.Receive()
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return owners, ctx.Err()
		}
		if err != nil {
			return nil, fmt.Errorf("reading ARP answers on %s: %w", link.Name, err)
		}
		if ok && slices.Contains(ips, m.FromIP) && !bytes.Equal(m.From, link.HardwareAddr) {
			owners[m.FromIP] = m.From
		}
	}
	return owners, nil
}
