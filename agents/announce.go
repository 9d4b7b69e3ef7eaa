package agents

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"sync"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/net/icmp"
	"golang.org/x/net/ipv6"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sys/arp"
)

// announcer tells the neighbours of one interface where an address lives now. An
// announcement is one frame or more, which are spread over its interval.
type announcer struct {
	frames []func() error
	close  func()
	// setDeadline can end a write that waits for a stalled interface.
	setDeadline func(time.Time) error
}

// send sends an announcement at once, and first its first frame.
func (a *announcer) send() error {
	for _, f := range a.frames {
		if err := f(); err != nil {
			return err
		}
	}
	return nil
}

func (a *announcer) first() error { return a.frames[0]() }

// newAnnouncer opens what is needed to announce ip on the link. It returns nil
// for interfaces without neighbours (loopback, point to point).
func newAnnouncer(l netlink.Link, ip netip.Addr) (*announcer, error) {
	at := l.Attrs()
	switch infiniband := at.EncapType == "infiniband"; {
	case at.Flags&net.FlagLoopback != 0, len(at.HardwareAddr) != 6 && (len(at.HardwareAddr) == 0 || at.RawFlags&unix.IFF_NOARP != 0):
		return nil, nil
	case len(at.HardwareAddr) != 6 && !infiniband:
		return nil, fmt.Errorf("%s is not announced: %s is of type %s, neither Ethernet nor InfiniBand", ip, at.Name, at.EncapType)
	case ip.Is6():
		return newNA(at, ip)
	}
	return newARP(at, ip)
}

// newARP announces by gratuitous ARP: a request and a reply, as some neighbours
// heed only the one or the other. Sender and target address are both ip.
func newARP(at *netlink.LinkAttrs, ip netip.Addr) (*announcer, error) {
	c, err := arp.Open(&net.Interface{Index: at.Index, Name: at.Name, HardwareAddr: at.HardwareAddr})
	if err != nil {
		return nil, err
	}
	request := arp.Message{From: at.HardwareAddr, FromIP: ip, ToIP: ip}
	reply := arp.Message{Reply: true, From: at.HardwareAddr, FromIP: ip, To: at.HardwareAddr, ToIP: ip}
	return &announcer{
		frames:      []func() error{func() error { return c.Broadcast(request) }, func() error { return c.Broadcast(reply) }},
		close:       func() { _ = c.Close() },
		setDeadline: c.SetWriteDeadline,
	}, nil
}

// newNA announces by unsolicited neighbour advertisements to all nodes with the
// override flag (RFC 4861, section 7.2.6).
func newNA(at *netlink.LinkAttrs, ip netip.Addr) (*announcer, error) {
	c, err := icmp.ListenPacket("ip6:ipv6-icmp", "::")
	if err != nil {
		return nil, fmt.Errorf("ICMPv6 socket: %w", err)
	}
	body := make([]byte, 4, 28)
	const router, override = 0x80, 0x20
	body[0] = override
	// Hosts drop a default router that clears its flag (section 7.2.5).
	if sysctlSet("/proc/sys/net/ipv6/conf", at.Name, "forwarding") {
		body[0] |= router
	}
	a := ip.As16()
	body = append(body, a[:]...)
	body = append(body, targetOption(at.HardwareAddr)...)
	m := icmp.Message{Type: ipv6.ICMPTypeNeighborAdvertisement, Body: &icmp.RawBody{Data: body}}
	allNodes := net.ParseIP("ff02::1")
	b, err := m.Marshal(icmp.IPv6PseudoHeader(ip.AsSlice(), allNodes))
	if err != nil {
		_ = c.Close()
		return nil, fmt.Errorf("neighbour advertisement for %s: %w", ip, err)
	}
	cm := &ipv6.ControlMessage{HopLimit: 255, Src: ip.AsSlice(), IfIndex: at.Index}
	return &announcer{
		frames: []func() error{func() error {
			if _, err := c.IPv6PacketConn().WriteTo(b, cm, &net.IPAddr{IP: allNodes, Zone: strconv.Itoa(at.Index)}); err != nil {
				return fmt.Errorf("sending a neighbour advertisement for %s on %s: %w", ip, at.Name, err)
			}
			return nil
		}},
		close:       func() { _ = c.Close() },
		setDeadline: c.SetWriteDeadline,
	}, nil
}

// targetOption is the option "target link-layer address". It fills whole units of 8 octets,
// for which InfiniBand's 20 have two zeros before them (RFC 4391, section 9.3).
func targetOption(hw net.HardwareAddr) []byte {
	units := (2 + len(hw) + 7) / 8
	option := make([]byte, 8*units)
	option[0], option[1] = 2, byte(units)
	copy(option[len(option)-len(hw):], hw)
	return option
}

// announcement is one under way in the background.
type announcement struct {
	cancel context.CancelFunc
	ended  chan struct{}
}

// running holds the announcements under way in this process, by address.
var running = struct {
	sync.Mutex
	m map[netip.Addr]*announcement
}{m: map[netip.Addr]*announcement{}}

// underWay returns the announcement of ip, or nil.
func underWay(ip netip.Addr) *announcement {
	running.Lock()
	defer running.Unlock()
	return running.m[ip]
}

// stopAnnouncing ends the announcements of ip; none is sent after it returned.
func stopAnnouncing(ip netip.Addr) {
	if n := underWay(ip); n != nil {
		n.cancel()
		<-n.ended
	}
}

// keepAnnouncing sends count announcements in the background, one each interval,
// but for the first sent frames of them, until stopped or until stillMine says no: an address that went away
// by other means must not be announced. It owns the announcer and calls done at
// its end.
func keepAnnouncing(ip netip.Addr, a *announcer, sent, count int, interval time.Duration, stillMine func() bool, done func()) {
	stopAnnouncing(ip)
	ctx, cancel := context.WithCancel(context.Background())
	context.AfterFunc(ctx, func() { _ = a.setDeadline(time.Unix(1, 0)) }) // the socket may be closed by then
	n := &announcement{cancel: cancel, ended: make(chan struct{})}
	running.Lock()
	running.m[ip] = n
	running.Unlock()
	go func() {
		defer cancel()
		frames := len(a.frames)
		t := time.NewTicker(max(interval/time.Duration(frames), 1))
		defer t.Stop()
		for i := sent; i < count*frames && ctx.Err() == nil; i++ {
			select {
			case <-ctx.Done():
			case <-t.C:
				if ctx.Err() != nil || !stillMine() || a.frames[i%frames]() != nil {
					cancel()
				}
			}
		}
		running.Lock()
		if running.m[ip] == n {
			delete(running.m, ip)
		}
		running.Unlock()
		// Nobody waits for the sockets to be closed: the kernel takes its time.
		close(n.ended)
		a.close()
		done()
	}()
}

// announcing waits until no announcement of ip is under way or ctx ends.
func announcing(ctx context.Context, ip netip.Addr) {
	n := underWay(ip)
	if n == nil {
		return
	}
	select {
	case <-ctx.Done():
		stopAnnouncing(ip)
	case <-n.ended:
	}
}
