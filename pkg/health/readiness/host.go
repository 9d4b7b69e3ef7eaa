package readiness

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sys/procfs"
)

// host is the interfaces and mounts of this node, read once for a round.
type host struct {
	links  []*link
	mounts map[string]mount // by mount point
	// These are read when the first check needs them.
	processes  func() []process
	fullQueues func() []queue
}

type link struct {
	net.Interface
	addresses []netip.Prefix
	// silent: it answers no ARP. A real server of direct routing has the virtual address on such a one.
	silent bool
}

type mount struct{ fstype, source, options string }

func readHost() (*host, error) {
	links, err := netlink.LinkList()
	if err != nil {
		return nil, fmt.Errorf("reading the interfaces: %w", err)
	}
	addresses, err := netlink.AddrList(nil, netlink.FAMILY_ALL)
	if err != nil {
		return nil, fmt.Errorf("reading the addresses: %w", err)
	}
	mounts, err := readMounts("/proc/self")
	h := &host{mounts: mounts, processes: sync.OnceValue(readProcesses), fullQueues: sync.OnceValue(readFullQueues)}
	byIndex := map[int]*link{}
	for _, l := range links {
		a := l.Attrs()
		byIndex[a.Index] = &link{Interface: net.Interface{Index: a.Index, Name: a.Name, MTU: a.MTU, HardwareAddr: a.HardwareAddr, Flags: a.Flags}, silent: a.RawFlags&(unix.IFF_LOOPBACK|unix.IFF_NOARP) != 0}
		h.links = append(h.links, byIndex[a.Index])
	}
	for _, a := range addresses {
		if p, err := netip.ParsePrefix(a.IPNet.String()); err == nil && byIndex[a.LinkIndex] != nil {
			byIndex[a.LinkIndex].addresses = append(byIndex[a.LinkIndex].addresses, p)
		}
	}
	return h, err
}

// holder returns the interface on which this node answers for an address.
func (h *host) holder(ip netip.Addr) (*link, netip.Prefix) {
	for _, l := range h.links {
		for _, own := range l.addresses {
			if own.Addr() == ip && !l.silent {
				return l, own
			}
		}
	}
	return nil, netip.Prefix{}
}

// toward returns the interface with a name, or else the one in an address's network, preferably one that is up.
func (h *host) toward(ip netip.Addr, name string) (found *link) {
	for _, l := range h.links {
		if l.Name == name {
			return l
		}
		for _, own := range l.addresses {
			if name == "" && l.Flags&net.FlagLoopback == 0 && !own.IsSingleIP() && own.Contains(ip) && (found == nil || found.Flags&net.FlagUp == 0) {
				found = l
			}
		}
	}
	return found
}

// readMounts returns the uppermost mount on each directory, for the process with this directory of /proc.
func readMounts(proc string) (map[string]mount, error) {
	table, err := procfs.Mounts(proc)
	out := map[string]mount{}
	for _, m := range table {
		out[m.Dir] = mount{m.Type, m.Source, m.Options}
	}
	return out, err
}

// isOf reports whether a mount may be that of a configured device. Labels, loop devices and
// bind mounts go by other names in the kernel.
func (m mount) isOf(device string) bool {
	if m.fstype == "autofs" {
		return false
	}
	if filepath.IsAbs(device) && !strings.HasPrefix(device, "/dev/") {
		device = resolve(device) // it may be a link to one
	}
	return !strings.HasPrefix(device, "/dev/") || resolve(device) == resolve(m.source)
}

// programsRunnable reports whether a descendant of this process is on a processor or waits for one.
func programsRunnable() bool {
	children := map[int][]int{}
	for _, p := range procfs.Stats() {
		children[p.PPID] = append(children[p.PPID], p.PID)
	}
	for todo := children[os.Getpid()]; len(todo) > 0; todo = todo[1:] {
		if slices.ContainsFunc(procfs.Threads(todo[0]), func(t procfs.Stat) bool { return t.State == "R" }) {
			return true
		}
		todo = append(todo, children[todo[0]]...)
		delete(children, todo[0]) // the list is no snapshot, so a reused number could form a loop
	}
	return false
}

// lingers reports whether a process of an earlier round's session is still blocked in the kernel.
// Its check is not repeated until then, so that such processes cannot pile up.
func lingers(session int) bool {
	if session == 0 {
		return false
	}
	return slices.ContainsFunc(procfs.Stats(), func(p procfs.Stat) bool {
		return p.Session == session && slices.ContainsFunc(procfs.Threads(p.PID), func(t procfs.Stat) bool { return t.State == "D" })
	})
}
