// Package lvs defines virtual services as objects of the cluster: their settings, how
// they are stored in the CIB, and what the director daemon makes of them.
//
// A [Service] holds text as the administrator wrote it. [Service.Compile] is the one place
// that interprets it, for the commands, the importers and the daemon alike.
package lvs

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
	"github.com/quorate/quorate/pkg/lvs/ldirectord"
)

// Service is the definition of a virtual service.
type Service struct {
	Name string
	// Settings have the names of [Settings].
	Settings map[string]string
	// Checks are read by parseCheck, Reals by [ParseReal].
	Checks, Reals []string
}

// Setting describes one setting of a service, which is also a flag of the commands.
type Setting struct{ Name, Default, Help string }

// Settings are all that a service has besides checks and real servers.
var Settings = []Setting{
	{"address", "", "virtual `ADDRESS:PORT`, where PORT may be 80,443 or 8000-8010; or fwmark:N or fwmark6:N"},
	{"protocol", "tcp", "`PROTOCOL`: tcp, udp or sctp"},
	{"method", "nat", "forwarding `METHOD`: nat, dr (direct routing) or tunnel"},
	{"scheduler", "wrr", "IPVS `SCHEDULER`: " + strings.Join(ipvs.Schedulers, ", ")},
	{"persistent", "0", "keep a client on its real server for this `TIME`"},
	{"persistent-prefix", "0", "treat clients in a network of this prefix `LENGTH` as one"},
	{"one-packet", "no", "`yes` schedules each UDP datagram separately"},
	{"fallback", "", "`SERVER` that is used while no real server is"},
	{"interval", "2s", "`TIME` between checks"},
	{"check-timeout", "2s", "`TIME` that a check may take"},
	{"failures", "2", "`NUMBER` of failed checks in a row that take a server out"},
	{"retry-interval", "", "`TIME` from a failed check to the next, until the server is out (default: the interval)"},
	{"on-failure", "", "`ACTION` for a failed server: quiesce keeps its connections, remove drops them (default: remove for UDP, else quiesce)"},
	{"password", "", "`PASSWORD` of checks that log in; lrm:// takes it from quorate secret"},
	{"radius-password", "", "shared `SECRET` of a RADIUS check; lrm:// takes it from quorate secret"},
	{"nic", "", "`INTERFACE` of the virtual address (default: by the routing table)"},
	{"netmask", "", "prefix `LENGTH` of the virtual address (default: by the routing table)"},
	{"gateway", "", "floating `ADDRESS` that NAT real servers in another network use as their router"},
	{"origin", "", "`NAME` of the import that made the service; a new import of that file replaces or removes it"},
	{"floating", "yes", "`no` leaves the virtual address to you"},
	{"anycast", "no", "all fit directors serve the address, and their routing daemons announce it; --anycast=no ends that"},
}

// Get returns a setting or its default.
func (s Service) Get(name string) string {
	i := slices.IndexFunc(Settings, func(d Setting) bool { return d.Name == name })
	return cmp.Or(s.Settings[name], Settings[i].Default)
}

var (
	validName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_-]*$`) })
	methods   = map[string]ipvs.Forward{"nat": ipvs.Masq, "masq": ipvs.Masq, "dr": ipvs.Route, "gate": ipvs.Route, "tunnel": ipvs.Tunnel, "tun": ipvs.Tunnel, "ipip": ipvs.Tunnel}
)

// values converts text and keeps the first error.
type values struct {
	get func(name string) string
	err error
}

func (v *values) bad(name, want string) {
	v.err = cmp.Or(v.err, fmt.Errorf("%s %q is not %s", name, v.get(name), want))
}

func (v *values) number(name string, least, most int) int {
	if v.get(name) == "" {
		return 0
	}
	n, err := strconv.Atoi(v.get(name))
	if err != nil || n < least || n > most {
		v.bad(name, fmt.Sprintf("a number from %d to %d", least, most))
	}
	return n
}

func (v *values) duration(name string, least time.Duration) time.Duration {
	text := v.get(name)
	if text == "" {
		return 0
	}
	d, err := cib.ParseInterval(text)
	if err != nil { // checks may also have a fraction or several units, as in 0.5 and 1m30s
		if strings.Trim(text, "0123456789.") == "" {
			text += "s"
		}
		d, err = time.ParseDuration(text)
	}
	if err != nil || d < least {
		v.bad(name, fmt.Sprintf("a time of at least %s, such as 30s or 5m", least))
	}
	return d
}

func (v *values) oneOf(name string, words ...string) string {
	word := strings.ToLower(v.get(name))
	if word != "" && !slices.Contains(words, word) {
		v.bad(name, "one of "+strings.Join(words, ", "))
	}
	return word
}

func (v *values) yes(name string) bool { return v.oneOf(name, "yes", "no") == "yes" }

func (v *values) method() ipvs.Forward {
	f, ok := methods[strings.ToLower(v.get("method"))]
	if !ok && v.get("method") != "" {
		v.bad("method", "one of nat, dr, tunnel")
	}
	return f
}

func (v *values) host(name string) netip.Addr {
	a, err := netip.ParseAddr(v.get(name))
	if v.get(name) != "" && (err != nil || !isHost(a)) {
		v.bad(name, "an IP address")
	}
	return a
}

func isHost(a netip.Addr) bool {
	return !a.IsUnspecified() && !a.IsMulticast() && !a.Is4In6() && a.Zone() == ""
}

const (
	// minCheckTime is the shortest interval and timeout.
	minCheckTime = 100 * time.Millisecond
	// hashFallback makes the schedulers sh and mh pass over servers of weight 0.
	hashFallback = 1
)

// Compile returns the service as the director runs it, or what is wrong with it.
func (s Service) Compile() (ldirectord.Virtual, error) {
	out, err := s.compileSettings()
	if err == nil {
		err = s.compileServers(&out)
	}
	if err == nil {
		err = s.checkAnycast(out)
	}
	if err != nil {
		return out, fmt.Errorf("virtual service %s: %w", s.Name, err)
	}
	return out, nil
}

func (s Service) compileSettings() (ldirectord.Virtual, error) {
	out := ldirectord.Virtual{Name: s.Name, Readd: true, CleanStop: true, Drained: map[netip.AddrPort]bool{}}
	if !validName().MatchString(s.Name) {
		return out, errors.New("a name starts with a letter and has only letters, digits, - and _")
	}
	for _, name := range slices.Sorted(maps.Keys(s.Settings)) {
		if !slices.ContainsFunc(Settings, func(d Setting) bool { return d.Name == name }) {
			return out, fmt.Errorf("there is no setting %q; delete the meta attribute %s of %s", name, prefix+s.Name+"."+name, DirectorID)
		}
	}
	v, k := &values{get: s.Get}, &out.Service
	protocol := ipvs.Protocol(strings.ToUpper(v.oneOf("protocol", "tcp", "udp", "sctp")))
	kind, number, _ := strings.Cut(s.Get("address"), ":")
	if mark, err := strconv.ParseUint(number, 10, 32); err == nil && mark > 0 && (kind == "fwmark" || kind == "fwmark6") {
		k.Mark, k.V6 = uint32(mark), kind == "fwmark6"
	} else if l, err := parseListen(s.Get("address")); err != nil {
		v.err = cmp.Or(v.err, err)
	} else if k.Addr, k.Protocol, out.Further = l.first, protocol, l.further; l.further != nil {
		out.Ports = s.Get("address")[strings.LastIndexByte(s.Get("address"), ':')+1:]
	}
	k.Scheduler = v.oneOf("scheduler", ipvs.Schedulers...)
	k.Persistent, k.Group, k.OnePacket = v.duration("persistent", 0), v.number("persistent-prefix", 0, 128), v.yes("one-packet")
	// The kernel keeps persistence for each port, and only sh chooses the same server on all.
	if out.Further != nil && k.Persistent > 0 && s.Settings["scheduler"] == "" {
		k.Scheduler = "sh"
	}
	if k.Scheduler == "sh" || k.Scheduler == "mh" {
		k.Flags = hashFallback
	}
	out.Interval, out.Failures = v.duration("interval", minCheckTime), v.number("failures", 1, 1000)
	out.Retry = v.duration("retry-interval", minCheckTime)
	// With weight 0 a UDP flow would stay with a dead server, and dh would drop packets.
	action := v.oneOf("on-failure", "quiesce", "remove")
	out.Quiescent = action == "quiesce" || action == "" && protocol != ipvs.UDP && k.Scheduler != "dh"
	v.number("netmask", 1, k.Addr.Addr().BitLen())
	if v.yes("floating") && k.Addr.Addr().IsLoopback() {
		v.bad("address", "one that can move between directors")
	}
	if k.Mark == 0 && k.Addr.IsValid() && k.Addr.Port() == 0 && k.Persistent == 0 {
		v.bad("address", "possible without --persistent TIME: port 0 stands for every port")
	}
	if g := v.host("gateway"); g.IsValid() && (g == k.Addr.Addr() || g.IsLoopback() || g.Is6() != (k.V6 || k.Addr.Addr().Is6())) {
		v.bad("gateway", "a second address of the same family as the virtual one")
	}
	return out, v.err
}

func compileServer(text string, v *ldirectord.Virtual, method ipvs.Forward) (Real, ldirectord.Real, error) {
	r, err := ParseReal(text)
	switch {
	case err != nil:
	case !r.Addr.Addr().IsValid():
		err = fmt.Errorf("real server %s has no address; add address=ADDRESS", r.Name)
	case v.Further != nil && r.Addr.Port() != 0:
		err = fmt.Errorf("real server %s has a port, but a service with several ports passes each on as it is; leave the port out, or add a service for each", r.Host())
	}
	return r, ldirectord.Real{Host: r.Host(), Destination: r.destination(&v.Service, method)}, err
}

func (s Service) compileServers(out *ldirectord.Virtual) error {
	v := &values{get: s.Get}
	method, timeout := v.method(), v.duration("check-timeout", minCheckTime)
	if v.err != nil {
		return v.err
	}
	if len(s.Reals) == 0 {
		return errors.New("it needs at least one real server (--real ADDRESS)")
	}
	table, single := out.Service, s.listen().single
	for _, text := range s.Reals {
		r, server, err := compileServer(text, out, method)
		if err != nil {
			return err
		}
		out.Drained[server.Addr] = r.Drained
		switch k := out.Service; {
		case server.Addr == k.Addr || server.Addr.Addr().String() == s.Get("gateway"):
			return fmt.Errorf("real server %s has the floating address; give the server's own", server.Host)
		case server.Addr.Addr().Is6() != (k.V6 || k.Addr.Addr().Is6()) && server.Forward != ipvs.Tunnel:
			return fmt.Errorf("real server %s is not of the virtual address's family; only the method tunnel can mix IPv4 and IPv6", server.Host)
		case server.Forward != ipvs.Masq && k.Mark == 0 && server.Addr.Port() != k.Addr.Port():
			return fmt.Errorf("real server %s has another port than the service; leave the port out, or use the method nat", server.Addr)
		}
		checks := r.Checks
		if len(checks) == 0 {
			checks = s.Checks
		}
		if server.Check, err = s.compileChecks(checks, &out.Service, server.Addr, single, timeout); err != nil {
			return err
		}
		out.Reals, table.Destinations = append(out.Reals, server), append(table.Destinations, server.Destination)
	}
	if err := (ipvs.Table{table}).Validate(); err != nil || s.Get("fallback") == "" {
		return err
	}
	r, fallback, err := compileServer(s.Get("fallback"), out, method)
	if err != nil {
		return fmt.Errorf("fallback: %w", err)
	}
	if r.Addr.Addr().IsLoopback() && r.Forward == "" {
		fallback.Forward = ipvs.Route // delivered locally; NAT to a loopback address is refused by the kernel
	}
	out.Fallback = &fallback
	table.Destinations = []ipvs.Destination{out.Fallback.Destination}
	return ipvs.Table{table}.Validate()
}
