// Package crowd keeps the clients at one address from using up a service on the network.
package crowd

import (
	"net"
	"net/netip"
	"sync"
)

// Crowd bounds how many come at once, in all and from one place: from an address, or from the
// 64 bits of a network that one customer has with IPv6. The machine itself is a place outside
// the total, so that strangers cannot lock out its administrator.
type Crowd struct {
	total, perPlace int
	mu              sync.Mutex
	strangers       int
	here            map[netip.Prefix]int
}

// New returns an empty crowd with its bounds.
func New(total, perPlace int) *Crowd {
	return &Crowd{total: total, perPlace: perPlace, here: map[netip.Prefix]int{}}
}

// Enter counts one more from an address with a port, until leave is called; leave is nil
// if too many are there.
func (c *Crowd) Enter(addr string) (leave func()) {
	ap, _ := netip.ParseAddrPort(addr)
	ip, weight := ap.Addr().Unmap(), 1
	place, _ := ip.Prefix(min(ip.BitLen(), 64)) // what is no address is all one place
	if ip == netip.IPv6Loopback() || ip == netip.AddrFrom4([4]byte{127, 0, 0, 1}) {
		weight = 0
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.here[place] >= c.perPlace || c.strangers+weight > c.total {
		return nil
	}
	c.here[place]++
	c.strangers += weight
	return sync.OnceFunc(func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.strangers -= weight
		if c.here[place]--; c.here[place] == 0 {
			delete(c.here, place)
		}
	})
}

// Listener returns a listener that closes the connections for which the crowd has no room.
func (c *Crowd) Listener(ln net.Listener) net.Listener { return &listener{ln, c} }

type listener struct {
	net.Listener
	crowd *Crowd
}

func (l *listener) Accept() (net.Conn, error) {
	for {
		c, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if leave := l.crowd.Enter(c.RemoteAddr().String()); leave != nil {
			return &counted{c, leave}, nil
		}
		c.Close()
	}
}

// counted is a connection that leaves a crowd when it is closed.
type counted struct {
	net.Conn
	leave func()
}

func (c *counted) Close() error {
	defer c.leave()
	return c.Conn.Close()
}
