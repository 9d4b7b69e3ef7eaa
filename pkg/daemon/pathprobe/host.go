package pathprobe

import (
	"encoding/binary"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/pkg/health/clientpath"
	"github.com/quorate/quorate/pkg/sys/cputime"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// Links returns this node's addresses on Ethernet interfaces, without the floating ones. What cannot be read is left out.
func Links(floating []clientpath.Address) (out []clientpath.Link) {
	moves := make(map[netip.Addr]bool, len(floating))
	for _, a := range floating {
		moves[a.IP] = true
	}
	addresses, _ := netlink.AddrList(nil, netlink.FAMILY_ALL)
	for _, a := range addresses {
		own, err := netip.ParsePrefix(a.IPNet.String())
		if err != nil || moves[own.Addr()] || !own.Addr().IsGlobalUnicast() || a.Flags&(unix.IFA_F_TENTATIVE|unix.IFA_F_DADFAILED) != 0 {
			continue
		}
		link, err := netlink.LinkByIndex(a.LinkIndex)
		if err != nil {
			continue
		}
		if l := link.Attrs(); l.EncapType == "ether" && len(l.HardwareAddr) == 6 && l.RawFlags&unix.IFF_NOARP == 0 {
			out = append(out, clientpath.Link{Name: l.Name, Index: l.Index, MAC: [6]byte(l.HardwareAddr), Own: own, Router: Router(l.Index, own.Addr())})
		}
	}
	return out
}

// Router looks up how a distant address is reached through an interface, and sends nothing.
// Listing the routes would be too much work on a host that has those of the whole Internet.
func Router(index int, own netip.Addr) (router netip.Addr) {
	distant, how := net.ParseIP("2000::"), &netlink.RouteGetOptions{OifIndex: index}
	if own.Is4() {
		distant, how.SrcAddr = net.IPv4(1, 0, 0, 0), own.AsSlice()
	}
	if routes, err := netlink.RouteGetWithOptions(distant, how); err == nil && len(routes) > 0 && routes[0].LinkIndex == index {
		router, _ = netip.AddrFromSlice(routes[0].Gw)
	}
	return router.Unmap()
}

// socket is a TCP socket as sock_diag(7) describes it.
type socket struct {
	local, remote netip.AddrPort
	inode         uint32
	v6Only        bool
}

// The sets of TCP states. Those of connected have completed a handshake.
const (
	listening = 1 << unix.BPF_TCP_LISTEN
	connected = 1<<unix.BPF_TCP_ESTABLISHED | 1<<unix.BPF_TCP_FIN_WAIT1 | 1<<unix.BPF_TCP_FIN_WAIT2 | 1<<unix.BPF_TCP_TIME_WAIT |
		1<<unix.BPF_TCP_CLOSE_WAIT | 1<<unix.BPF_TCP_LAST_ACK | 1<<unix.BPF_TCP_CLOSING
)

// eachSocket visits the sockets in some states. A kernel without IPv6 has none of that family.
func eachSocket(states uint32, visit func(socket)) {
	for _, family := range []byte{unix.AF_INET, unix.AF_INET6} {
		body := make([]byte, 56) // struct inet_diag_req_v2
		body[0], body[1] = family, unix.IPPROTO_TCP
		binary.NativeEndian.PutUint32(body[4:], states)
		request := nl.NewNetlinkRequest(nl.SOCK_DIAG_BY_FAMILY, unix.NLM_F_DUMP)
		request.AddRawData(body)
		_ = request.ExecuteIter(unix.NETLINK_INET_DIAG, nl.SOCK_DIAG_BY_FAMILY, func(m []byte) bool {
			visitMessage(m, visit)
			return true
		})
	}
}

func visitMessage(m []byte, visit func(socket)) {
	const size, v6Only = 72, 11 // of struct inet_diag_msg; INET_DIAG_SKV6ONLY
	if len(m) < size {
		return
	}
	end := func(ip, port []byte) netip.AddrPort {
		a := netip.AddrFrom16([16]byte(ip)).Unmap()
		if m[0] == unix.AF_INET {
			a = netip.AddrFrom4([4]byte(ip))
		}
		return netip.AddrPortFrom(a, order.Uint16(port))
	}
	s := socket{local: end(m[8:], m[4:]), remote: end(m[24:], m[6:]), inode: binary.NativeEndian.Uint32(m[68:])}
	attrs, _ := nl.ParseRouteAttr(m[size:])
	for _, a := range attrs {
		s.v6Only = s.v6Only || a.Attr.Type == v6Only && len(a.Value) > 0 && a.Value[0] != 0
	}
	visit(s)
}

// eachClosed visits the sockets whose end the kernel has announced since the last call. It announces none that was half open.
func eachClosed(news *nl.NetlinkSocket, visit func(socket)) {
	const most = 4096 // a busy server closes them faster than they are read
	buffer := make([]byte, 4096)
	for range most {
		n, _, err := unix.Recvfrom(news.GetFd(), buffer, unix.MSG_DONTWAIT)
		if err == nil && n > unix.NLMSG_HDRLEN {
			visitMessage(buffer[unix.NLMSG_HDRLEN:n], visit)
		} else if err != unix.ENOBUFS { // that only says that some were lost
			return
		}
	}
}

// Sockets follows the TCP sockets of this node. The zero value is ready.
type Sockets struct {
	owners map[netip.AddrPort][]clientpath.Process
	// sockets has one listening socket of each owner. stale: one has closed it or ended, as in a reload.
	sockets map[int]descriptor
	stale   bool
	// stopped is what has been found since the last list.
	stopped map[int]bool
	// nextSearch keeps the searches through all processes to a five-hundredth of the time.
	nextSearch time.Time
	// clients are the connections that are known at each port in doubt. Meanwhile, closed tells of those that end.
	clients map[netip.AddrPort]map[netip.AddrPort]bool
	closed  *nl.NetlinkSocket
}

// descriptor is a link below a process's directory, and its target.
type descriptor struct{ name, target string }

// Listeners returns those that other machines may reach or a check may ask. Their processes are looked for when one is new or has changed hands.
func (s *Sockets) Listeners() (out []clientpath.Listener) {
	links, fresh := map[string]netip.AddrPort{}, s.stale
	owners := map[netip.AddrPort][]clientpath.Process{}
	eachSocket(listening, func(l socket) {
		out = append(out, clientpath.Listener{At: l.local, V6Only: l.v6Only})
		links["socket:["+strconv.Itoa(int(l.inode))+"]"] = l.local
		if list, known := s.owners[l.local]; known {
			owners[l.local] = list
		} else {
			fresh = true
		}
	})
	if began := time.Now(); fresh && began.After(s.nextSearch) {
		cost := cputime.Of(func() { owners, s.sockets = search(links) })
		s.stale, s.nextSearch = false, began.Add(min(500*cost, time.Minute))
	}
	s.owners, s.stopped = owners, map[int]bool{}
	for i := range out {
		out[i].Owners = owners[out[i].At]
	}
	return out
}

// Stopped reports whether an owner of the last list is stopped by a signal, or its control group frozen.
func (s *Sockets) Stopped(p clientpath.Process) bool {
	stopped, known := s.stopped[p.PID]
	if known {
		return stopped
	}
	if fd := s.sockets[p.PID]; procfs.Link(p.PID, fd.name) != fd.target {
		s.stale = true
	} else {
		stat, _ := procfs.ReadStat(p.PID) // it may have ended
		stopped = stat.State == "T" || cgroup.Group(p.Cgroup).Frozen()
	}
	s.stopped[p.PID] = stopped
	return stopped
}

// search finds the processes that have some sockets open. It leaves out init, which holds those of unrelated units.
func search(links map[string]netip.AddrPort) (map[netip.AddrPort][]clientpath.Process, map[int]descriptor) {
	const early = 1024 // listeners are opened before connections
	out, sockets := map[netip.AddrPort][]clientpath.Process{}, map[int]descriptor{}
	for _, at := range links {
		out[at] = nil
	}
	for _, pid := range procfs.PIDs() {
		dir, err := os.Open(procfs.Dir(pid) + "/fd")
		if err != nil {
			continue
		}
		fds, _ := dir.Readdirnames(early)
		dir.Close()
		var p clientpath.Process
		for _, fd := range fds {
			target := procfs.Link(pid, "fd/"+fd)
			at, listens := links[target]
			if listens && p.PID == 0 {
				sockets[pid] = descriptor{"fd/" + fd, target}
				p = clientpath.Process{PID: pid, Name: procfs.Name(pid), Cgroup: string(cgroup.Of(pid))}
			}
			if listens && pid != 1 && !slices.Contains(out[at], p) {
				out[at] = append(out[at], p)
			}
		}
	}
	return out, sockets
}

// Reached returns those of some ports to which another machine has connected since the last call that named them.
// A short connection that the client has closed leaves no socket behind, so it is known only by its end.
func (s *Sockets) Reached(ports []netip.AddrPort, links []clientpath.Link) map[netip.AddrPort]bool {
	before := s.clients
	if s.clients = nil; len(ports) == 0 {
		if s.closed != nil {
			s.closed.Close()
			s.closed = nil
		}
		return nil
	}
	s.clients = map[netip.AddrPort]map[netip.AddrPort]bool{}
	for _, at := range ports {
		if s.clients[at] = before[at]; before[at] == nil {
			s.clients[at] = map[netip.AddrPort]bool{}
		}
	}
	out := map[netip.AddrPort]bool{}
	note := func(c socket) {
		from := c.remote.Addr()
		if s.clients[c.local] == nil || c.remote.Port() == 0 || from == c.local.Addr() || from.IsLoopback() || slices.ContainsFunc(links, func(l clientpath.Link) bool { return l.Own.Addr() == from }) {
			return
		}
		if before[c.local] != nil && !before[c.local][c.remote] {
			out[c.local] = true
		}
		s.clients[c.local][c.remote] = true
	}
	// The list comes first, so that the end of an older connection does not pass for a new one.
	if eachSocket(connected, note); s.closed != nil {
		eachClosed(s.closed, note)
	} else if news, err := nl.Subscribe(unix.NETLINK_INET_DIAG, tcp4Destroyed, tcp6Destroyed); err == nil {
		s.closed = news
	}
	return out
}

// SKNLGRP_INET_TCP_DESTROY and SKNLGRP_INET6_TCP_DESTROY
const tcp4Destroyed, tcp6Destroyed = 1, 3
