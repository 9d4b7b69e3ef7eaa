package lvsimport

import (
	"cmp"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
)

func (k *keepalived) virtualServer(s *statement) {
	set, method := serverSettings(s), forwarding(s.one("lb_kind", "lvs_method"), ipvs.Masq)
	set["method"] = lvs.MethodName(method)
	k.wantsMail(s, "checker", false)
	k.serverDown(s)
	var reals []lvs.Real
	var t timing
	quiesce := s.one("inhibit_on_failure").on()
	for _, r := range s.all("real_server") {
		server, ok := realServer(r, forwarding(r.one("lb_kind", "lvs_method"), method))
		if !ok {
			continue
		}
		server.Weight = r.one("weight").number(1, 0, lvs.MaxWeight)
		server.Upper, server.Lower = uint32(r.one("uthreshold").number(0, 0, 1<<31-1)), uint32(r.one("lthreshold").number(0, 0, 1<<31-1))
		server.Checks = k.checks(s, r, server.Addr.Port() == 0 && r.arg(1) != "0" && r.arg(1) != "", &t)
		if own := r.one("inhibit_on_failure"); own != nil {
			quiesce = quiesce || own.on()
			own.remark(Changed, "if it is on for one real server of the service, it is on for all")
		}
		k.wantsMail(r, "checker", true)
		reals = append(reals, server)
	}
	set["on-failure"], set["failures"] = onFailure(quiesce), positive(t.failures)
	if t.retry != t.interval && t.failures > 1 {
		set["retry-interval"] = t.retry.String()
	}
	set["interval"] = cmp.Or(t.interval, s.one("delay_loop").seconds(defaultDelayLoop)).String()
	if sorry := s.one("sorry_server"); sorry != nil {
		if server, ok := realServer(sorry, forwarding(s.one("sorry_server_lvs_method"), method)); ok {
			set["fallback"] = server.String()
		}
	}
	if set["protocol"] == "" && s.arg(0) != "fwmark" {
		set["protocol"] = assumeProtocol(s, reals)
	}
	family := s.value("ip_family")
	k.addServices(s, set, reals, family == "inet6" || family == "" && len(reals) > 0 && reals[0].Addr.Addr().Is6())
}

// assumeProtocol returns the protocol of a virtual server that names none. keepalived 2.2
// takes UDP, which cannot be meant where the servers are checked over TCP.
func assumeProtocol(s *statement, reals []lvs.Real) string {
	for _, r := range reals {
		for _, c := range r.Checks {
			if kind, _, _ := strings.Cut(strings.Fields(c)[0], ":"); slices.Contains([]string{"tcp", "http", "https", "smtp"}, kind) {
				s.remark(Changed, "it names no protocol; TCP is assumed from its checks, whereas keepalived 2.2 takes UDP; add a protocol line")
				return "tcp"
			}
		}
	}
	s.remark(Changed, "it names no protocol, so UDP is used, as keepalived 2.2 does; add a protocol line")
	return "udp"
}

// addServices adds a service for each address of a virtual server.
func (k *keepalived) addServices(s *statement, set map[string]string, reals []lvs.Real, v6 bool) {
	before, why := len(k.Services), "it has no valid address"
	for _, address := range k.addresses(s, v6) {
		own := maps.Clone(set)
		own["address"] = address
		if a, err := netip.ParseAddrPort(address); err == nil && !k.floating[a.Addr()] {
			own["floating"] = "no"
			s.remark(Changed, notFloating)
		}
		if err := k.addService(address, own, reals); err != nil {
			why = err.Error()
			s.remark(Dropped, "%s", why)
		}
	}
	if len(k.Services) == before {
		s.refuse("%s", why)
	}
}

func serverSettings(s *statement) map[string]string {
	set := map[string]string{"scheduler": cmp.Or(s.value("lb_algo", "lvs_sched"), ipvs.DefaultScheduler), "protocol": strings.ToLower(s.value("protocol"))}
	if p := s.one("persistence_timeout"); p != nil {
		set["persistent"] = cmp.Or(p.arg(0), ipvs.DefaultPersistence.String())
	}
	set["persistent-prefix"] = s.value("persistence_granularity")
	if ones, _ := net.IPMask(net.ParseIP(set["persistent-prefix"]).To4()).Size(); ones > 0 {
		set["persistent-prefix"] = strconv.Itoa(ones)
	}
	if s.one("ops").on() {
		set["one-packet"] = "yes"
	}
	s.all("sh-fallback", "mh-fallback") // always on
	return set
}

func forwarding(s *statement, def ipvs.Forward) ipvs.Forward {
	f := map[string]ipvs.Forward{"NAT": ipvs.Masq, "DR": ipvs.Route, "TUN": ipvs.Tunnel}[strings.ToUpper(s.arg(0))]
	if f == "" {
		s.refuse("%q is not NAT, DR or TUN; %s is used", s.arg(0), lvs.MethodName(def))
	}
	return cmp.Or(f, def)
}

// realServer reads ADDRESS [PORT]. Only NAT changes the port; otherwise it is just the one to check.
func realServer(s *statement, method ipvs.Forward) (lvs.Real, bool) {
	at, err := lvs.ParseServer(net.JoinHostPort(s.arg(0), cmp.Or(s.arg(1), "0")))
	if err != nil {
		s.refuse("write an IP address and a port number")
	}
	if method != ipvs.Masq {
		at = netip.AddrPortFrom(at.Addr(), 0)
	}
	return lvs.Real{Destination: ipvs.Destination{Addr: at, Forward: method, Weight: 1}}, err == nil
}

func (k *keepalived) addresses(s *statement, v6 bool) (out []string) {
	if s.arg(0) != "group" {
		return expand(s.arg(0), s.arg(1), v6)
	}
	for _, member := range k.top.named("virtual_server_group", s.arg(1)).all() {
		list := expand(member.keyword, member.arg(0), v6)
		if len(list) == 0 {
			member.refuse("write an address, or a range of at most %d, and a port number", maxRange)
		}
		out = append(out, list...)
	}
	return out
}

const maxRange = 256

// expand returns the addresses of "fwmark N", "ADDRESS PORT" or "ADDRESS-LAST PORT".
func expand(host, port string, v6 bool) (out []string) {
	if host == "fwmark" {
		mark, err := strconv.ParseUint(port, 10, 32)
		if err != nil {
			return nil
		}
		return []string{markAddress(strconv.FormatUint(mark, 10), v6)}
	}
	from, to, isRange := strings.Cut(host, "-")
	if !isRange {
		to = from
	} else if !strings.ContainsAny(to, ".:") {
		to = from[:strings.LastIndexAny(from, ".:")+1] + to
	}
	first, err := netip.ParseAddrPort(net.JoinHostPort(from, cmp.Or(port, "0")))
	last, _ := netip.ParseAddr(to)
	for a := first.Addr(); err == nil && a.IsValid() && len(out) < maxRange; a = a.Next() {
		if out = append(out, netip.AddrPortFrom(a, first.Port()).String()); a == last {
			return out
		}
	}
	return nil
}

// Defaults of keepalived's checkers.
const (
	defaultDelayLoop      = time.Minute
	defaultConnectTimeout = 5 * time.Second
)

// checkers are the kinds of check and the default retries of keepalived's checkers.
var checkers = map[string]struct {
	kind  string
	retry int
}{
	"TCP_CHECK": {"tcp", 1}, "HTTP_GET": {"http", 1}, "SSL_GET": {"https", 1}, "SMTP_CHECK": {"smtp", 1},
	"DNS_CHECK": {"dns", 3}, "MISC_CHECK": {"shell", 0}, "PING_CHECK": {"ping", 1}, "UDP_CHECK": {"udp", 1},
}

// retryDelay is keepalived's default of delay_before_retry.
func retryDelay(kind string, interval time.Duration) time.Duration {
	return cmp.Or(map[string]time.Duration{"dns": interval, "http": 3 * time.Second, "https": 3 * time.Second}[kind], time.Second)
}

// timing is what keepalived has for each checker, and a virtual service only once.
type timing struct {
	interval, retry time.Duration
	failures        int
}

// checks converts the checkers of a real server. With ownPort they must name its port.
func (k *keepalived) checks(virtual, server *statement, ownPort bool, shared *timing) (out []string) {
	for _, c := range server.all(slices.Collect(maps.Keys(checkers))...) {
		inherited := func(keywords ...string) *statement {
			levels := []*statement{c.one(keywords...), server.one(keywords...), virtual.one(keywords...)}
			for _, s := range levels {
				s.arg(0) // an outer value is not lost where an inner one overrides it
			}
			return cmp.Or(levels...)
		}
		kind := checkers[c.keyword].kind
		t := timing{interval: inherited("delay_loop").seconds(defaultDelayLoop), failures: 1 + inherited("retry", "nb_get_retry").number(checkers[c.keyword].retry, 0, 999)}
		if delay := inherited("delay_before_retry"); t.failures > 1 {
			t.retry = delay.seconds(retryDelay(kind, t.interval))
		}
		if *shared = cmp.Or(*shared, t); *shared != t {
			c.remark(Changed, "all checks of a service share one timing: every %s, down after %d failures that are %s apart", shared.interval, shared.failures, cmp.Or(shared.retry, shared.interval))
		}
		if kind == "shell" {
			out = append(out, k.miscCheck(c, t.interval)...)
			continue
		}
		port, timeout := c.value("connect_port"), inherited("connect_timeout").seconds(defaultConnectTimeout)
		if ownPort {
			port = cmp.Or(port, server.arg(1))
		}
		heads, hosts := []string{kind}, c.all("host")
		switch kind {
		case "http", "https":
			heads = pages(c, kind, inherited("virtualhost").arg(0))
		case "dns":
			heads = []string{question(c)}
		case "udp":
			c.remark(Changed, "a server that sends no reply must answer a ping")
		}
		if len(hosts) == 0 {
			hosts = []*statement{c}
		}
		for _, h := range hosts {
			for _, head := range heads {
				out = append(out, head+lvs.Option("address", h.value("connect_ip"))+lvs.Option("port", cmp.Or(h.value("connect_port"), port))+lvs.Option("timeout", timeout.String()))
			}
		}
	}
	if len(out) == 0 {
		return []string{"none"}
	}
	return out
}

// miscCheck returns the check of a MISC_CHECK, or none if keepalived would disable it.
func (k *keepalived) miscCheck(c *statement, interval time.Duration) []string {
	options := lvs.Option("timeout", c.one("misc_timeout").seconds(interval).String())
	if c.one("misc_dynamic").on() {
		options += lvs.Option("weight", "exit-code")
	}
	if c.one("misc_path") == nil {
		c.refuse("it has no misc_path")
	}
	if command := k.blockScript(c, "misc_path").shell(); command != "" {
		return []string{"shell:" + lvs.Quote(command) + options}
	}
	return nil
}

// pages returns a check for each url. With a status they follow no redirects, like keepalived's.
func pages(c *statement, kind, host string) (out []string) {
	for _, u := range c.all("url") {
		var codes []string
		for _, s := range u.all("status_code") {
			codes = append(codes, s.rest()...)
		}
		expect := u.value("regex")
		if o := u.one("regex_options"); expect != "" {
			for _, name := range o.rest() {
				flag := map[string]string{"caseless": "(?i)", "dotall": "(?s)", "multiline": "(?m)", "extended": "(?x)"}[name]
				if expect = flag + expect; flag == "" {
					o.remark(Dropped, "%q is left out", name)
				}
			}
		}
		if expect != "" && u.one("regex_no_match").on() {
			expect = `\A(?![\s\S]*?(?:` + expect + `))`
		}
		out = append(out, kind+":"+lvs.Quote(cmp.Or(u.value("path"), "/"))+lvs.Option("status", cmp.Or(strings.Join(codes, ","), "200-299"))+
			lvs.Option("digest", u.value("digest"))+lvs.Option("host", cmp.Or(u.value("virtualhost"), host))+lvs.Option("expect", expect))
	}
	if len(out) == 0 {
		c.refuse("it has no url")
	}
	return out
}

func question(c *statement) string {
	if kind, name := c.value("type"), c.value("name"); strings.EqualFold(kind, "A") && name != "" {
		c.remark(Changed, "the answer must contain an address, and is asked for by the service's protocol")
		return "dns:" + lvs.Quote(name)
	}
	c.remark(Changed, "type and name are left out: any answer to a query for the root zone passes")
	return "dns"
}
