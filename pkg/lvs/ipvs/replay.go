package ipvs

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"time"

	"golang.org/x/net/ipv4"
)

// The kernel's sync protocol, version 1.
const (
	syncVersion = 1
	syncHeader  = 8
	// syncSize fits into one packet on any usual network.
	syncSize = 1200
	// Flags of a connection besides its forwarding method.
	syncInactive = 0x100
	syncTemplate = 0x1000
)

// syncStates has the numbers of the states that are worth sending, by protocol and name.
var syncStates = map[[2]string]uint16{{"TCP", "ESTABLISHED"}: 1, {"UDP", "UDP"}: 0, {"SCTP", "ESTABLISHED"}: 8}

// syncPause follows every few messages, so that the receivers' buffers do not overflow.
const syncPause, syncBurst = 2 * time.Millisecond, 8

// Replay sends the established connections of some services, and what ties their clients to
// destinations, as the running master daemon would. That daemon tells of a connection only
// when it has traffic, so a backup that starts later never learns of an idle one. Replay
// returns the number of connections. It may be called beside other methods.
func (k *Kernel) Replay(ctx context.Context, services Table) (n int, err error) {
	daemons, err := k.Daemons(ctx)
	i := slices.IndexFunc(daemons, func(d SyncDaemon) bool { return d.Role == Master })
	if i < 0 {
		return 0, errors.Join(ErrDaemonNotRun, err)
	}
	master := daemons[i]
	out, err := master.dial()
	if err != nil {
		return 0, fmt.Errorf("connection sync over %s: %w", master.Interface, err)
	}
	defer out.Close()
	f, err := os.Open(connectionsFile)
	if err != nil {
		return 0, fmt.Errorf("reading the connections of IPVS: %w", err)
	}
	defer f.Close()
	var entries []byte
	count, messages := 0, 0
	flush := func() error {
		if count == 0 {
			return nil
		}
		header := binary.BigEndian.AppendUint16([]byte{0, byte(master.SyncID)}, uint16(syncHeader+len(entries)))
		_, err := out.WriteToUDPAddrPort(slices.Concat(header, []byte{byte(count), syncVersion, 0, 0}, entries), netip.AddrPortFrom(master.Group, master.Port))
		if entries, count, messages = entries[:0], 0, messages+1; messages%syncBurst == 0 {
			time.Sleep(syncPause)
		}
		return errors.Join(err, ctx.Err())
	}
	// Each is sent as it is read, or it could overtake the kernel's word of its end.
	err = eachConnection(f, func(c Connection) error {
		entry := services.syncEntry(c)
		if entry == nil {
			return nil
		}
		if c.Client.Port() != 0 {
			n++
		}
		if entries, count = append(entries, entry...), count+1; syncHeader+len(entries)+len(entry)*2 > syncSize {
			return flush()
		}
		return nil
	})
	return n, errors.Join(err, flush())
}

// dial opens a socket that sends as the daemon does, but not to this machine.
func (s SyncDaemon) dial() (*net.UDPConn, error) {
	link, err := net.InterfaceByName(s.Interface)
	if err != nil {
		return nil, err
	}
	c, err := net.ListenUDP("udp4", nil)
	if err != nil {
		return nil, err
	}
	p := ipv4.NewPacketConn(c)
	if err := errors.Join(p.SetMulticastInterface(link), p.SetMulticastLoopback(false), p.SetMulticastTTL(int(s.TTL))); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// syncEntry encodes a connection of one of the services; it is nil for others, and for
// those that the protocol cannot carry.
func (t Table) syncEntry(c Connection) []byte {
	state, lasting := syncStates[[2]string{c.Protocol, c.State}]
	template := c.Client.Port() == 0
	if !lasting && !template || c.Engine != "" || c.Expires <= 0 || c.Destination.Addr().Is6() != c.Client.Addr().Is6() {
		return nil
	}
	i, j, ok := t.of(&c)
	if !ok || t[i].Mark != 0 {
		return nil
	}
	flags := uint32(index(forwards, t[i].Destinations[j].Forward))
	switch {
	case template:
		flags, state = flags|syncTemplate, 0
	case c.Protocol == string(UDP):
		flags |= syncInactive
	}
	addresses := slices.Concat(c.Client.Addr().AsSlice(), c.Virtual.Addr().AsSlice(), c.Destination.Addr().AsSlice())
	e := []byte{0, byte(protocols[Protocol(c.Protocol)])}
	if c.Client.Addr().Is6() {
		e[0] = 1
	}
	const fixed, noMark = 24, 0
	e = binary.BigEndian.AppendUint16(e, uint16(fixed+len(addresses)))
	e = binary.BigEndian.AppendUint32(e, flags)
	for _, v := range []uint16{state, c.Client.Port(), c.Virtual.Port(), c.Destination.Port()} {
		e = binary.BigEndian.AppendUint16(e, v)
	}
	e = binary.BigEndian.AppendUint32(e, noMark)
	e = binary.BigEndian.AppendUint32(e, uint32(c.Expires/time.Second))
	return append(e, addresses...)
}
