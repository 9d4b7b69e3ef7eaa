// Package echo asks hosts whether they are there, by ICMP echo requests (RFC 792,
// RFC 4443). It needs the right to open raw sockets.
package echo

import (
	"context"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"time"

	"golang.org/x/net/icmp"
	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
)

// Ask sends echo requests to a host, a name or an address, until one is answered or
// all attempts are used up. Each answer may take as long as timeout.
func Ask(ctx context.Context, host string, attempts int, timeout time.Duration) error {
	return AskWith(ctx, host, []byte("quorate"), attempts, timeout)
}

// AskWith is [Ask] with a payload of the caller's, to find out which sizes get through.
func AskWith(ctx context.Context, host string, payload []byte, attempts int, timeout time.Duration) error {
	names, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var ip netip.Addr
	ip, err := netip.ParseAddr(host)
	if err != nil {
		list, err := net.DefaultResolver.LookupNetIP(names, "ip", host)
		if err != nil {
			return err
		}
		ip = list[0]
	}
	ip = ip.Unmap()
	network, proto, kind := "ip4:icmp", 1, icmp.Type(ipv4.ICMPTypeEcho)
	if ip.Is6() {
		network, proto, kind = "ip6:ipv6-icmp", 58, ipv6.ICMPTypeEchoRequest
	}
	conn, err := icmp.ListenPacket(network, "")
	if err != nil {
		return err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
	defer stop()
	id := os.Getpid() ^ rand.IntN(1<<16)
	to := &net.IPAddr{IP: ip.WithZone("").AsSlice(), Zone: ip.Zone()}
	for seq := 1; ; seq++ {
		m := icmp.Message{Type: kind, Body: &icmp.Echo{ID: id & 0xffff, Seq: seq, Data: payload}}
		b, err := m.Marshal(nil)
		if err != nil {
			return err
		}
		if _, err = conn.WriteTo(b, to); err == nil {
			_ = conn.SetReadDeadline(time.Now().Add(timeout))
			err = awaitEcho(conn, proto, ip, id&0xffff)
		} else {
			select { // no route, or a full queue: it may be better in a moment
			case <-ctx.Done():
				return ctx.Err()
			case <-time.After(min(timeout, 100*time.Millisecond)):
			}
		}
		if err == nil || seq == attempts || ctx.Err() != nil {
			return err
		}
	}
}

// awaitEcho reads until the answer of that host comes. An answer to an earlier
// request is as good.
func awaitEcho(conn *icmp.PacketConn, proto int, from netip.Addr, id int) error {
	buf := make([]byte, 1500)
	for {
		n, peer, err := conn.ReadFrom(buf)
		if err != nil {
			return err
		}
		a, ok := peer.(*net.IPAddr)
		if !ok {
			continue
		}
		if ip, ok := netip.AddrFromSlice(a.IP); !ok || ip.Unmap() != from.WithZone("") {
			continue
		}
		m, err := icmp.ParseMessage(proto, buf[:n])
		if err != nil || m.Type != ipv4.ICMPTypeEchoReply && m.Type != ipv6.ICMPTypeEchoReply {
			continue
		}
		if e, ok := m.Body.(*icmp.Echo); ok && e.ID == id {
			return nil
		}
	}
}
