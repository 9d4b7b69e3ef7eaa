package readiness

import (
	"bufio"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// parseListen reads PORT, *:PORT, :PORT or ADDRESS:PORT. Names are not resolved.
func parseListen(text string) (netip.AddrPort, bool) {
	if port, err := strconv.ParseUint(strings.TrimPrefix(strings.TrimPrefix(text, "*"), ":"), 10, 16); err == nil {
		return netip.AddrPortFrom(netip.IPv4Unspecified(), uint16(port)), port != 0
	}
	at, err := netip.ParseAddrPort(text)
	return at, err == nil && at.Port() != 0
}

// listener is a TCP socket that listens.
type listener struct {
	at    netip.AddrPort
	inode string
}

// parseListener reads a line of /proc/net/tcp or tcp6, if it describes a listener.
func parseListener(line string) (listener, bool) {
	f := strings.Fields(line)
	if len(f) < 10 || f[3] != "0A" {
		return listener{}, false
	}
	address, port, _ := strings.Cut(f[1], ":")
	raw, _ := hex.DecodeString(address)
	for i := 0; i+4 <= len(raw); i += 4 {
		binary.NativeEndian.PutUint32(raw[i:], binary.BigEndian.Uint32(raw[i:]))
	}
	ip, ok := netip.AddrFromSlice(raw)
	n, err := strconv.ParseUint(port, 16, 16)
	return listener{netip.AddrPortFrom(ip.Unmap(), uint16(n)), f[9]}, ok && err == nil
}

// listeners reads the kernel's tables, which begin with the listeners. Trying to bind would disturb a start.
func listeners() (out []listener) {
	for _, file := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		f, err := os.Open(file)
		if err != nil {
			continue
		}
		lines := bufio.NewScanner(f)
		for lines.Scan(); lines.Scan(); {
			l, ok := parseListener(lines.Text())
			if !ok {
				break
			}
			out = append(out, l)
		}
		f.Close()
	}
	return out
}

// blocks reports whether the listener keeps another from an address. One on :: takes IPv4 too, by default.
func (l listener) blocks(want netip.AddrPort) bool {
	a, b := l.at.Addr(), want.Addr()
	return l.at.Port() == want.Port() && (a == b || a == netip.IPv6Unspecified() || a.Is4() == b.Is4() && (a.IsUnspecified() || b.IsUnspecified()))
}

// process names the owner of the socket.
func (l listener) process() string {
	const early = 256 // listeners are opened early
	if pids := procfs.Holders(func(target string) bool { return target == "socket:["+l.inode+"]" }, early); len(pids) > 0 {
		return fmt.Sprintf("%s (process %d)", procfs.Name(pids[0]), pids[0])
	}
	return "another process"
}

// PortHolder names a process that listens on a TCP port, at any address; "" if there is none.
func PortHolder(port uint16) string {
	for _, l := range listeners() {
		if l.at.Port() == port {
			return l.process()
		}
	}
	return ""
}

// bindable asks the kernel whether a service could listen on an address. It takes no port.
func bindable(ip netip.Addr) bool {
	family, at := unix.AF_INET6, unix.Sockaddr(&unix.SockaddrInet6{Addr: ip.As16()})
	if ip.Is4() {
		family, at = unix.AF_INET, &unix.SockaddrInet4{Addr: ip.As4()}
	}
	fd, err := unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return true
	}
	defer unix.Close(fd)
	return unix.SetsockoptInt(fd, unix.IPPROTO_IP, unix.IP_BIND_ADDRESS_NO_PORT, 1) != nil || unix.Bind(fd, at) != unix.EADDRNOTAVAIL
}

// needAddresses checks that the node will have the addresses to listen on when the service starts.
func (c *check) needAddresses(wanted []netip.AddrPort) {
	for _, at := range wanted {
		ip := at.Addr()
		if c.freeBind || ip.IsUnspecified() || bindable(ip) || c.waits("the address "+ip.String(), c.firstAbsent(func(p *resource) bool { return p.address == ip || p.opaque() })) {
			continue
		}
		sysctl := map[bool]string{true: "net.ipv4.ip_nonlocal_bind", false: "net.ipv6.ip_nonlocal_bind"}[ip.Is4()]
		switch i := slices.IndexFunc(c.resources, func(p *resource) bool { return p.address == ip }); {
		case i < 0:
			c.fault(finding.NoNetwork, "correct the address in its configuration, or set "+sysctl+"=1", "it listens on %s, which this node does not have, and %s is off", ip, sysctl)
		case slices.Contains(c.resources[i].waitsFor(), c.resource):
			c.fault(finding.NoNetwork, "sysctl -w "+sysctl+"=1, and keep that in /etc/sysctl.d", "it listens on %s before %s has started, and %s is off", ip, c.resources[i].id, sysctl)
		default:
			c.waits("the address "+ip.String(), c.resources[i])
		}
	}
}

func (c *check) needPorts(wanted []netip.AddrPort) {
	for _, l := range listeners() {
		if !slices.ContainsFunc(wanted, l.blocks) {
			continue
		}
		if i := slices.IndexFunc(c.apart, func(o *resource) bool { return o.here }); i >= 0 {
			c.unknown(finding.NotCheckable, "port %d may be free once %s has stopped", l.at.Port(), c.apart[i].id)
		} else {
			c.fault(finding.PortTaken, "stop that process, and keep it from starting at boot", "TCP port %d is taken by %s", l.at.Port(), l.process())
		}
		return
	}
}
