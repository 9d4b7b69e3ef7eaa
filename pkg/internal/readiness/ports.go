package readiness

import (
	"bufio"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/pkg/internal/finding"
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
	dirs, _ := filepath.Glob("/proc/[0-9]*")
	for _, dir := range dirs {
		fds, _ := os.ReadDir(dir + "/fd")
		for _, fd := range fds[:min(len(fds), 256)] { // listeners are opened early
			if target, _ := os.Readlink(dir + "/fd/" + fd.Name()); target == "socket:["+l.inode+"]" {
				name, _ := os.ReadFile(dir + "/comm")
				return fmt.Sprintf("%s (process %s)", strings.TrimSpace(string(name)), filepath.Base(dir))
			}
		}
	}
	return "another process"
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
