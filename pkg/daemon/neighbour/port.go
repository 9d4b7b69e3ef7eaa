package neighbour

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync/atomic"
	"time"

	"golang.org/x/net/icmp"
	"golang.org/x/net/ipv6"

	"github.com/quorate/quorate/pkg/sys/arp"
)

// port asks and listens on one interface, for the addresses of one family.
type port struct {
	// ask sends a probe; tag is nil unless it is a notice.
	ask   func(ip netip.Addr, tag []byte) error
	close func() error
}

// writeWait bounds a send on an interface whose queue is stuck.
const writeWait = 10 * time.Millisecond

// readPause follows each packet that was read, so that a flood cannot occupy a real-time process.
const readPause = 200 * time.Microsecond

// readAll passes on what read returns until its socket is closed. Other errors pass: an
// interface that goes down reports one.
func readAll(read func(buf []byte) (heard, bool, error), take func(heard)) {
	for buf := make([]byte, 256); ; time.Sleep(readPause) {
		h, ok, err := read(buf)
		switch {
		case errors.Is(err, net.ErrClosed):
			return
		case err != nil:
			time.Sleep(writeWait)
		case ok:
			take(h)
		}
	}
}

func openARP(link net.Interface, ips []netip.Addr, take func(heard)) (*port, error) {
	filter, err := arpFilter(ips)
	if err != nil {
		return nil, err
	}
	c, err := arp.Listen(&link, filter)
	if err != nil {
		return nil, err
	}
	var closed atomic.Bool
	go readAll(func([]byte) (heard, bool, error) {
		m, valid, err := c.Receive()
		if closed.Load() {
			return heard{}, false, net.ErrClosed
		}
		h, ok := claimOf(m)
		return h, valid && ok, err
	}, take)
	return &port{close: func() error { closed.Store(true); return c.Close() }, ask: func(ip netip.Addr, tag []byte) error {
		_ = c.SetWriteDeadline(time.Now().Add(writeWait)) // the write reports a closed socket
		return c.Broadcast(arpProbe(link.HardwareAddr, ip, tag))
	}}, nil
}

// onLink is the hop limit which shows that no router has forwarded a packet.
const onLink = 255

func openDiscovery(link net.Interface, ips []netip.Addr, take func(heard)) (*port, error) {
	socket, err := icmp.ListenPacket("ip6:ipv6-icmp", "::")
	if err != nil {
		return nil, fmt.Errorf("ICMPv6 socket: %w", err)
	}
	c := socket.IPv6PacketConn()
	var filter ipv6.ICMPFilter
	filter.SetAll(true)
	filter.Accept(ipv6.ICMPTypeNeighborSolicitation)
	filter.Accept(ipv6.ICMPTypeNeighborAdvertisement)
	if err := errors.Join(c.SetICMPFilter(&filter), c.SetMulticastLoopback(false), c.SetControlMessage(ipv6.FlagInterface|ipv6.FlagHopLimit, true)); err != nil {
		return nil, errors.Join(fmt.Errorf("ICMPv6 socket: %w", err), c.Close())
	}
	for _, ip := range ips {
		// Two addresses may share a group. Without it a candidate misses notices, and probes instead.
		_ = c.JoinGroup(&link, &net.IPAddr{IP: arp.SolicitedGroup(ip)})
	}
	go readAll(func(buf []byte) (heard, bool, error) {
		n, cm, _, err := c.ReadFrom(buf)
		if err != nil || cm == nil || cm.IfIndex != link.Index || cm.HopLimit != onLink {
			return heard{}, false, err
		}
		h, ok := parseDiscovery(buf[:n])
		return h, ok, nil
	}, take)
	return &port{close: c.Close, ask: func(ip netip.Addr, tag []byte) error {
		_ = c.SetWriteDeadline(time.Now().Add(writeWait)) // the write reports a closed socket
		_, err := c.WriteTo(solicit(link.HardwareAddr, ip, tag), &ipv6.ControlMessage{HopLimit: onLink, IfIndex: link.Index}, &net.IPAddr{IP: arp.SolicitedGroup(ip)})
		return err
	}}, nil
}
