package director

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
	"github.com/quorate/quorate/pkg/lvs/ldirectord"
)

// host looks after what a table needs from the machine. It belongs to the goroutine that
// applies the table.
type host struct {
	kernel ipvs.Backend
	log    func(string)
	// manage allows it to change kernel settings; with a file they are the administrator's.
	manage bool

	// cfg was surveyed, with routes that were looked up since surveyed: paths are by service key.
	cfg      *ldirectord.Config
	surveyed time.Time
	routes   routeCache
	paths    map[string][]path
	settings []ipvs.Setting
	fronts   map[front]frontage
	// root is the CIB, if there is a cluster.
	root *cib.Element
	// anycast tells that a service has such an address.
	anycast bool
	// syncing is the sync daemon that this director runs, without its role.
	syncing ipvs.SyncDaemon
	// dropping tells that it drops ICMPv6 redirects.
	dropping bool
}

// hostState is what [host.inspect] found.
type hostState struct {
	// faults say, by service key, why packets reach none of the real servers.
	faults   map[string]string
	problems []string
	local    map[netip.Addr]bool
	// looped are the addresses on lo, and whether each is permanent.
	looped map[netip.Addr]bool
	sync   string
	fronts map[front]frontage
}

// surveyEvery is how often the routes to real servers are looked up again.
const surveyEvery = 15 * time.Second

var ipvsSettings = []ipvs.Setting{
	{Name: "net/ipv4/vs/expire_nodest_conn", Value: "1", Why: "connections to a removed server must end, not hang"},
	{Name: "net/ipv4/vs/expire_quiescent_template", Value: "1", Why: "persistent clients must leave a failed or drained server"},
	{Name: "net/ipv4/vs/sync_refresh_period", Value: "10", Why: "a director that has just started must learn existing connections"},
	{Name: "net/ipv4/vs/sync_threshold", Value: "0\t0", Why: "connections must be synchronised as soon as they are established"},
}

// follow takes the CIB. The first one tells a director with a file which addresses float.
func (h *host) follow(root *cib.Element, setup lvs.Setup) {
	if h.root == nil && root != nil {
		h.surveyed = time.Time{}
	}
	h.root, h.anycast = root, len(setup.Anycast()) > 0
}

func (h *host) survey(cfg *ldirectord.Config) (err error) {
	_, isIPVS := h.kernel.(*ipvs.Kernel)
	if time.Since(h.surveyed) > surveyEvery {
		h.surveyed, h.routes = time.Now(), routeCache{}
	}
	h.cfg, h.paths = cfg, map[string][]path{}
	h.fronts = surveyFronts(cfg, lvs.NewEditor(h.root).Interfaces(), h.routes)
	// One server stands for all that need the same settings.
	type kind struct {
		path
		forward ipvs.Forward
		v6      bool
	}
	kinds := map[kind]bool{}
	var table ipvs.Table
	for _, v := range cfg.Virtuals {
		key := v.Service.Key()
		for _, r := range v.Reals {
			p := h.routes.pathTo(v.Service.Addr.Addr(), r.Destination, isIPVS)
			if !slices.Contains(h.paths[key], p) {
				h.paths[key] = append(h.paths[key], p)
			}
			if k := (kind{p, r.Forward, r.Addr.Addr().Is6()}); !kinds[k] {
				kinds[k], v.Service.Destinations = true, append(v.Service.Destinations, r.Destination)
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
		if isIPVS && h.anycast {
			h.settings = append(h.settings, anycastSetting)
		}
		for _, paths := range h.paths {
			for _, p := range paths {
				for _, s := range p.forwarding() {
					if !slices.Contains(h.settings, s) {
						h.settings = append(h.settings, s)
					}
				}
			}
		}
	}
	return err
}

// inspect restores the kernel settings and finds what keeps services from working.
func (h *host) inspect(cfg *ldirectord.Config) hostState {
	out := hostState{faults: map[string]string{}, local: map[netip.Addr]bool{}, looped: map[netip.Addr]bool{}}
	redirects := h.dropping && cfg == h.cfg // the rule outlasts an interface that is down
	if cfg != h.cfg || time.Since(h.surveyed) > surveyEvery {
		if err := h.survey(cfg); err != nil {
			h.cfg, out.problems = nil, append(out.problems, err.Error())
		}
	}
	out.fronts = h.fronts
	for _, s := range h.settings {
		if err := h.ensure(s); err != nil {
			out.problems = append(out.problems, err.Error())
		}
	}
	blocked := map[path]string{}
	for key, paths := range h.paths {
		for _, p := range paths {
			if _, ok := blocked[p]; !ok {
				blocked[p], redirects = p.obstacle(), redirects || p.causesRedirects()
			}
		}
		if !slices.ContainsFunc(paths, func(p path) bool { return blocked[p] == "" }) {
			out.faults[key] = blocked[paths[0]]
		}
	}
	if err := h.dropRedirects(redirects && h.manage); err != nil {
		out.problems = append(out.problems, err.Error())
	}
	addrs, _ := netlink.AddrList(nil, netlink.FAMILY_ALL)
	for _, a := range addrs {
		if ip, ok := netip.AddrFromSlice(a.IP); ok && a.LinkIndex != loopback {
			out.local[ip.Unmap()] = true
		} else if ok { // a real server of direct routing has the address there too
			out.looped[ip.Unmap()] = a.Flags&unix.IFA_F_PERMANENT != 0
		}
	}
	return out
}

func (h *host) dropRedirects(on bool) error {
	if !on && !h.dropping {
		return nil // the kernel may have no nftables
	}
	h.dropping = on
	if err := ipvs.DropRedirects(on); err != nil {
		return fmt.Errorf("the rule against ICMPv6 redirects cannot be changed (%w); set accept_redirects=0 on the real servers", err)
	}
	return nil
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
