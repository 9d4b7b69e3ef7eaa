package lab

import (
	"context"
	"fmt"
	"net"
	"net/netip"
)

// DialTCP connects to an address of the lab as a program in the node would.
func (n *Node) DialTCP(ctx context.Context, to netip.AddrPort) (conn net.Conn, err error) {
	m := n.machine()
	if m == nil {
		return nil, fmt.Errorf("node %s: %w", n.spec.Name, ErrDown)
	}
	err = inNetns(m.ns, func() (err error) {
		// With one literal address the dialer opens the socket on this thread.
		conn, err = new(net.Dialer).DialContext(ctx, "tcp", to.String())
		return err
	})
	return conn, err
}
