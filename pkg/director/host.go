package director

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/ipvs"
	"github.com/quorate/quorate/pkg/ldirectord"
)

// host looks after what a table needs from the machine. It belongs to the goroutine that
// applies the table.
type host struct {
	kernel ipvs.Backend
	log    func(string)
	// manage allows it to change kernel settings; with a file they are the administrator's.
	manage bool

	// cfg was surveyed at surveyed: paths are by service key.
	cfg      *ldirectord.Config
	surveyed time.Time
	paths    map[string][]path
	settings []ipvs.Setting
	// syncing is the sync daemon that this director runs, without its role.
	syncing ipvs.SyncDaemon
}

// path is how packets reach some real servers of a service.
type path struct {
	// link is the index of the interface; 0 for this machine or no route.
	link int
	// family is "ipv4" or "ipv6" if the packets need forwarding.
	family string
}

// hostState is what [host.inspect] found.
type hostState struct {
	// faults say, by service key, why packets reach none of the real servers.
	faults   map[string]string
	problems []string
	local    map[netip.Addr]bool
	sync     string
}

// surveyEvery is how often the routes to real servers are looked up again.
const surveyEvery = 15 * time.Second

var ipvsSettings = []ipvs.Setting{
	{Name: "net/ipv4/vs/expire_nodest_conn", Value: "1", Why: "connections to a removed server must end, not hang"},
	{Name: "net/ipv4/vs/expire_quiescent_template", Value: "1", Why: "persistent clients must leave a failed or drained server"},
	{Name: "net/ipv4/vs/sync_refresh_period", Value: "10", Why: "a director that has just started must learn existing connections"},
	{Name: "net/ipv4/vs/sync_threshold", Value: "0\t0", Why: "connections must be synchronised as soon as they are established"},
}

func (h *host) survey(cfg *ldirectord.Config) (err error) {
	_, isIPVS := h.kernel.(*ipvs.Kernel)
	h.cfg, h.surveyed, h.paths = cfg, time.Now(), map[string][]path{}
	var table ipvs.Table
	for _, v := range cfg.Virtuals {
		key := v.Service.Key()
		for _, r := range v.Reals {
			v.Service.Destinations = append(v.Service.Destinations, r.Destination)
			if p := pathTo(r.Addr.Addr(), !isIPVS || r.Forward == ipvs.Masq); !slices.Contains(h.paths[key], p) {
				h.paths[key] = append(h.paths[key], p)
			}
		}
		if v.Fallback != nil {
			v.Service.Destinations = append(v.Service.Destinations, v.Fallback.Destination)
		}
		table = append(table, v.Service)
	}
	if h.manage {
		if h.settings, err = ipvs.Settings(h.kernel, table); isIPVS {
			h.settings = append(h.settings, ipvsSettings...)
		}
	}
	return err
}

func pathTo(a netip.Addr, forwarded bool) (p path) {
	if routes, err := netlink.RouteGet(a.AsSlice()); err == nil && len(routes) > 0 {
		if routes[0].Type == unix.RTN_LOCAL {
			return p
		}
		p.link = routes[0].LinkIndex
	}
	if forwarded {
		if p.family = "ipv4"; a.Is6() {
			p.family = "ipv6"
		}
	}
	return p
}

// inspect restores the kernel settings and finds what keeps services from working.
func (h *host) inspect(cfg *ldirectord.Config) hostState {
	out := hostState{faults: map[string]string{}, local: map[netip.Addr]bool{}}
	if cfg != h.cfg || time.Since(h.surveyed) > surveyEvery {
		if err := h.survey(cfg); err != nil {
			h.cfg, out.problems = nil, append(out.problems, err.Error())
		}
	}
	for _, s := range h.settings {
		if err := h.ensure(s); err != nil {
			out.problems = append(out.problems, err.Error())
		}
	}
	blocked := map[path]string{}
	for key, paths := range h.paths {
		for _, p := range paths {
			if _, ok := blocked[p]; !ok {
				blocked[p] = p.obstacle()
			}
		}
		if !slices.ContainsFunc(paths, func(p path) bool { return blocked[p] == "" }) {
			out.faults[key] = blocked[paths[0]]
		}
	}
	const loopback = 1 // a real server of direct routing has the address there
	addrs, _ := netlink.AddrList(nil, netlink.FAMILY_ALL)
	for _, a := range addrs {
		if ip, ok := netip.AddrFromSlice(a.IP); ok && a.LinkIndex != loopback {
			out.local[ip.Unmap()] = true
		}
	}
	return out
}

func (h *host) ensure(s ipvs.Setting) error {
	if ok, err := s.Holds(); ok || err != nil {
		return err
	}
	if s.Name == "net/ipv6/conf/all/forwarding" {
		// A router ignores advertisements, and drops the default route learnt from them.
		for _, name := range enabled("net/ipv6/conf/*/accept_ra") {
			if err := h.ensure(ipvs.Setting{Name: name, Value: "2", Why: "forwarding must not cost this node its default route"}); err != nil {
				return err
			}
		}
	}
	if err := s.Set(); err != nil {
		return err
	}
	h.log(fmt.Sprintf("Set %s to %s: %s", s.Name, s.Value, s.Why))
	return nil
}

// enabled returns the kernel settings that match a pattern and are 1.
func enabled(pattern string) (names []string) {
	files, _ := filepath.Glob("/proc/sys/" + pattern)
	for _, f := range files {
		if b, err := os.ReadFile(f); err == nil && strings.TrimSpace(string(b)) == "1" {
			names = append(names, strings.TrimPrefix(f, "/proc/sys/"))
		}
	}
	return names
}

// obstacle says why packets cannot take the path, or returns "".
func (p path) obstacle() string {
	switch {
	case p.family == "ipv4" && enabled("net/ipv4/ip_forward") == nil && enabled("net/ipv4/conf/*/forwarding") == nil:
		return "IP forwarding is off (sysctl -w net.ipv4.ip_forward=1)"
	case p.family == "ipv6" && enabled("net/ipv6/conf/all/forwarding") == nil:
		return "IPv6 forwarding is off (sysctl -w net.ipv6.conf.all.forwarding=1)"
	}
	if link, err := net.InterfaceByIndex(p.link); err == nil && link.Flags&net.FlagRunning == 0 {
		return link.Name + ", which leads to the real servers, has no carrier"
	}
	return ""
}
