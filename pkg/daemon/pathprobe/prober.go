// Package pathprobe is the I/O of package clientpath: it sends the questions, and reads this node's
// interfaces and sockets.
//
// A question is a SYN, and an RST after the answer. The handshake never completes, so the service
// sees no connection and logs none. The packets pass through a packet socket, so that the routes,
// firewall, loopback addresses and IPVS table of the node that asks have no part in the answer.
package pathprobe

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/health/clientpath"
	"github.com/quorate/quorate/pkg/sys/realtime"
)

const (
	// tries is how often a round asks, each time from another port, and patience how long it waits each time.
	tries    = 3
	patience = 250 * time.Millisecond
	// refresh is how many known addresses a round asks for again. Switches limit the rate of ARP.
	refresh = 16
	// remembered is for how many rounds a hardware address is kept that has not answered again.
	remembered = 1000
	// burst is how many addresses are asked before their answers are read, which must fit into the socket.
	burst = 8
)

// Prober remembers hardware addresses between rounds. The zero value is ready.
type Prober struct {
	known map[clientpath.Target]neighbor
	round int
}

type neighbor struct {
	mac   [6]byte
	round int // in which it answered
}

// place is an address on an interface.
type place struct {
	index int
	ip    netip.Addr
}

// host is a question under way.
type host struct {
	*clientpath.Question
	mac [6]byte
	// due: its hardware address is being asked for.
	due bool
}

func (h *host) done() bool {
	return !h.due && !slices.ContainsFunc(h.Ports, func(port uint16) bool { return h.Answers[port] != clientpath.Open })
}

// round is one call of [Prober.Ask].
type round struct {
	fd       int
	sequence uint32
	source   uint16
	hosts    map[netip.Addr]*host
	heard    map[place]bool
	open     int // hosts that are not done
}

// Ask fills in the answers. It returns as soon as all are good, and otherwise within a second.
func (p *Prober) Ask(questions []clientpath.Question) error {
	if len(questions) == 0 {
		return nil
	}
	r := &round{sequence: rand.Uint32(), hosts: make(map[netip.Addr]*host, len(questions)), heard: map[place]bool{}}
	if err := r.listen(); err != nil {
		return fmt.Errorf("packet socket: %w", err)
	}
	defer realtime.Close(r.fd) // the kernel takes milliseconds over a packet socket
	slices.SortStableFunc(questions, func(a, b clientpath.Question) int {
		return cmp.Compare(p.known[a.Target].round, p.known[b.Target].round)
	})
	left := refresh
	for i := range questions {
		q := &questions[i]
		n, known := p.known[q.Target]
		h := &host{Question: q, mac: n.mac, due: !known || left > 0}
		if q.Answers, r.hosts[q.IP] = map[uint16]clientpath.Answer{}, h; known {
			left--
		}
		if !h.done() {
			r.open++
		}
	}
	for try := 0; try < tries && r.open > 0; try++ {
		if err := r.try(try == 0); err != nil {
			for i := range questions {
				questions[i].Answers = nil
			}
			return err
		}
	}
	p.conclude(r)
	return nil
}

func (p *Prober) conclude(r *round) {
	if p.round++; p.known == nil {
		p.known = map[clientpath.Target]neighbor{}
	}
	maps.DeleteFunc(p.known, func(_ clientpath.Target, n neighbor) bool { return p.round-n.round > remembered })
	for _, h := range r.hosts {
		if h.due {
			delete(p.known, h.Target)
			clear(h.Answers)
			h.Answers[clientpath.Neighbor] = clientpath.Blind
			if slices.ContainsFunc(h.Witnesses, func(ip netip.Addr) bool { return r.heard[place{h.Link.Index, ip}] }) {
				h.Answers[clientpath.Neighbor] = clientpath.Absent
			}
			continue
		}
		n := neighbor{h.mac, p.known[h.Target].round}
		if r.heard[place{h.Link.Index, h.IP}] {
			n.round = p.round
		}
		p.known[h.Target], h.Answers[clientpath.Neighbor] = n, clientpath.Open
		for _, port := range h.Ports {
			h.Answers[port] = cmp.Or(h.Answers[port], clientpath.Silent)
		}
	}
}

// listen opens the socket, which receives nothing before it has its filter.
func (r *round) listen() (err error) {
	program, err := bpf.Assemble(filter(r.sequence + 1))
	if err != nil {
		return err
	}
	code := make([]unix.SockFilter, len(program))
	for i, op := range program {
		code[i] = unix.SockFilter{Code: op.Op, Jt: op.Jt, Jf: op.Jf, K: op.K}
	}
	if r.fd, err = unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0); err != nil {
		return err
	}
	_ = unix.SetsockoptInt(r.fd, unix.SOL_PACKET, unix.PACKET_IGNORE_OUTGOING, 1) // this only saves work
	if err = errors.Join(unix.SetsockoptSockFprog(r.fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: uint16(len(code)), Filter: &code[0]}),
		unix.Bind(r.fd, &unix.SockaddrLinklayer{Protocol: swap(unix.ETH_P_ALL)})); err != nil {
		unix.Close(r.fd)
	}
	return err
}

// swap converts between the byte orders of the host and the network.
func swap(n uint16) uint16 { return binary.NativeEndian.Uint16(order.AppendUint16(nil, n)) }

// reserve has the kernel choose a source port, which no connection of this node then gets.
func (r *round) reserve() (fd int, err error) {
	if fd, err = unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0); err != nil {
		return 0, err
	}
	var at unix.Sockaddr
	if err = unix.Bind(fd, &unix.SockaddrInet4{}); err == nil {
		at, err = unix.Getsockname(fd)
	}
	if err != nil {
		unix.Close(fd)
		return 0, err
	}
	r.source = uint16(at.(*unix.SockaddrInet4).Port)
	return fd, nil
}

// try asks whatever has not answered well. After the first time it asks all machines for the address,
// so that silence at a port is not blamed on a service when this node has lost the network.
func (r *round) try(first bool) error {
	fd, err := r.reserve()
	if err != nil {
		return fmt.Errorf("source port: %w", err)
	}
	defer unix.Close(fd)
	asked, sent := map[place]bool{}, 0
	for _, h := range r.hosts {
		if h.done() {
			continue
		}
		to := h.mac
		if !first {
			to, h.due = [6]byte{}, !r.heard[place{h.Link.Index, h.IP}]
		}
		if !h.due {
			r.knock(h)
		} else {
			r.send(h.Link, solicitation(h.Link, h.IP, to))
			for _, ip := range h.Witnesses {
				if at := (place{h.Link.Index, ip}); !first && !asked[at] && !r.heard[at] {
					asked[at] = true
					r.send(h.Link, solicitation(h.Link, ip, [6]byte{}))
				}
			}
		}
		if sent++; sent%burst == 0 {
			r.receive()
		}
	}
	for end := time.Now().Add(patience); r.open > 0 && time.Now().Before(end); r.receive() {
		_ = realtime.Poll([]unix.PollFd{{Fd: int32(r.fd), Events: unix.POLLIN}}, max(0, time.Until(end))) // an interrupted wait is resumed
	}
	return nil
}

func (r *round) knock(h *host) {
	for _, port := range h.Ports {
		if h.Answers[port] != clientpath.Open {
			r.send(h.Link, segment(h.mac, netip.AddrPortFrom(h.Link.Own.Addr(), r.source), netip.AddrPortFrom(h.IP, port), r.sequence, 0, flagSYN))
		}
	}
}

// send takes a packet that cannot leave for lost. No witness answers then either.
func (r *round) send(link clientpath.Link, f frame) {
	to := &unix.SockaddrLinklayer{Protocol: swap(f.protocol), Ifindex: link.Index, Halen: 6}
	copy(to.Addr[:], f.to[:])
	_ = unix.Sendto(r.fd, f.data, 0, to)
}

// receive takes the packets that have arrived, but not without end.
func (r *round) receive() {
	var buf [128]byte
	for range 1000 {
		n, from, err := unix.Recvfrom(r.fd, buf[:], 0)
		at, ok := from.(*unix.SockaddrLinklayer)
		if err != nil || !ok {
			return
		}
		if reply, ok := parse(swap(at.Protocol), buf[:n]); ok && at.Pkttype == unix.PACKET_HOST {
			r.take(reply, at.Ifindex, [6]byte(at.Addr[:]))
		}
	}
}

func (r *round) take(reply reply, index int, mac [6]byte) {
	ip, port := reply.from.Addr(), reply.from.Port()
	if port == clientpath.Neighbor {
		r.heard[place{index, ip}] = true
	}
	h := r.hosts[ip]
	if h == nil || h.Link.Index != index {
		return
	}
	waited := !h.done()
	switch {
	case port == clientpath.Neighbor:
		if h.due {
			h.mac, h.due = mac, false
			r.knock(h)
		}
	case reply.ack != r.sequence+1 || !slices.Contains(h.Ports, port):
	case reply.flags&(flagSYN|flagACK|flagRST) == flagSYN|flagACK:
		h.Answers[port] = clientpath.Open
		reset := segment(h.mac, reply.to, reply.from, reply.ack, 0, flagRST)
		if r.send(h.Link, reset); h.Directed {
			// IPVS ignores an RST before the first ACK, and would count an active connection for a minute.
			// The server has forgotten the handshake by now.
			r.send(h.Link, segment(h.mac, reply.to, reply.from, reply.ack, reply.sequence+1, flagACK))
			r.send(h.Link, reset)
		}
	case reply.flags&flagRST != 0:
		h.Answers[port] = cmp.Or(h.Answers[port], clientpath.Refused)
	}
	if waited && h.done() {
		r.open--
	}
}
