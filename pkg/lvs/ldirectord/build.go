package ldirectord

import (
	"cmp"
	"errors"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
)

// Defaults of the file.
const (
	defaultConnectTimeout   = 5 * time.Second
	defaultNegotiateTimeout = 30 * time.Second
	defaultInterval         = 10 * time.Second
	defaultLog              = "/var/log/ldirectord.log"
	defaultScheduler        = "wrr"
)

// scope is the keys of a virtual service, with those of the whole file below them.
type scope struct {
	own, all *section
}

func (s scope) get(k string) value {
	if v, ok := s.own.values[k]; ok {
		return v
	}
	if keys[k].place&global != 0 {
		return s.all.values[k]
	}
	return value{}
}

func (s scope) text(k string) string { return s.get(k).text }

func (s scope) yes(k string, def string) bool {
	return strings.EqualFold(cmp.Or(s.text(k), def), "yes")
}

// num is a whole number; it has been looked at before.
func (s scope) num(k string, def int) int {
	if n, err := strconv.Atoi(s.text(k)); err == nil {
		return n
	}
	return def
}

// seconds is the first of the keys that is there.
func (s scope) seconds(def time.Duration, names ...string) time.Duration {
	for _, k := range names {
		if n := s.num(k, -1); n >= 0 {
			return time.Duration(n) * time.Second
		}
	}
	return def
}

// build makes the Config of the sections.
func (p *parser) build(head *section, virtuals []*section) (*Config, []diag.Diagnostic) {
	g := scope{head, head}
	c := &Config{File: p.file, AutoReload: g.yes("autoreload", "no"), Supervised: g.yes("supervised", "no"), Callback: g.text("callback"),
		LogFile: cmp.Or(g.text("logfile"), defaultLog), MaintenanceDir: g.text("maintenancedir"), Execute: head.execute}
	seen := map[string]int{}
	for _, s := range virtuals {
		v, ok := p.virtual(scope{s, head})
		if !ok {
			continue
		}
		if line := seen[v.Service.Key()]; line != 0 {
			p.say(s.line, diag.Error, "put all its servers below one of them", "virtual service %s stands in line %d already", s.name.text, line)
			continue
		}
		seen[v.Service.Key()] = s.line
		c.Virtuals = append(c.Virtuals, v)
	}
	if len(virtuals) == 0 {
		p.say(0, diag.Warning, "add a line such as virtual = 192.168.1.10:80", "there is no virtual service")
	}
	diag.Sort(p.remarks)
	if diag.Refusal(p.remarks) != nil {
		return nil, p.remarks
	}
	return c, p.remarks
}

// virtual makes a virtual service of its section.
func (p *parser) virtual(s scope) (Virtual, bool) {
	v := Virtual{Line: s.own.line, FallbackCommand: s.text("fallbackcommand"), Quiescent: s.yes("quiescent", "yes"), Readd: s.yes("readdquiescent", "yes"),
		CleanStop: s.yes("cleanstop", "yes"), Failures: s.num("failurecount", 1), MonitorFile: s.text("monitorfile"), Name: s.text("servicename"), Comment: s.text("comment")}
	v.Interval = scope{s.all, s.all}.seconds(defaultInterval, "checkinterval")
	if own, ok := s.own.values["checkinterval"]; ok {
		if (scope{s.all, s.all}).yes("fork", "no") {
			v.Interval = s.seconds(defaultInterval, "checkinterval")
		} else {
			p.say(own.line, diag.Warning, "write fork = yes at the beginning of the file", "checkinterval of a virtual service counts only with fork = yes; %s does", v.Interval)
		}
	}
	if !p.service(s, &v.Service) {
		return v, false
	}
	v.Alert = Alert{To: list(s.text("emailalert")), From: s.text("emailalertfrom"), SMTP: s.text("smtp"), Again: s.seconds(0, "emailalertfreq"), When: map[State]bool{}}
	for _, w := range list(strings.ToLower(cmp.Or(s.text("emailalertstatus"), "all"))) {
		for _, st := range []State{Starting, Running, Stopping, Reloading} {
			if w == "all" || w == string(st) {
				v.Alert.When[st] = true
			}
		}
	}
	plan, ok := p.plan(s, &v)
	if !ok {
		return v, false
	}
	at := map[netip.AddrPort]int{}
	for _, r := range s.own.reals {
		for _, real := range p.servers(r, &v, plan) {
			if line := at[real.Addr]; line != 0 {
				p.say(r.line, diag.Warning, "remove one of them", "real server %s stands in line %d already, which counts", real.Addr, line)
				continue
			}
			at[real.Addr] = r.line
			v.Reals = append(v.Reals, real)
		}
	}
	name := "fallback"
	if v.Service.V6 || v.Service.Addr.Addr().Is6() {
		name = "fallback6"
	}
	fb, ok := s.own.values[name]
	if !ok {
		fb, ok = s.all.values[name]
	}
	if ok {
		if f := p.servers(fb, &v, nil); len(f) > 0 {
			v.Fallback = &f[0]
		}
	}
	if err := v.taken(); err != nil {
		p.say(s.own.line, diag.Error, "", "%v", err)
		return v, false
	}
	return v, true
}

// taken returns what a kernel would have against the service, with its servers and with
// its fallback.
func (v *Virtual) taken() error {
	all, last := v.Service, v.Service
	for _, r := range v.Reals {
		all.Destinations = append(all.Destinations, r.Destination)
	}
	if v.Fallback != nil {
		last.Destinations = []ipvs.Destination{v.Fallback.Destination}
	}
	return errors.Join(ipvs.Table{all}.Validate(), ipvs.Table{last}.Validate())
}

// service reads what follows "virtual =" and what IPVS is told of the service.
func (p *parser) service(s scope, out *ipvs.Service) bool {
	name := s.own.name
	proto := strings.ToLower(s.text("protocol"))
	if mark, err := strconv.ParseUint(name.text, 10, 32); err == nil && mark > 0 {
		if proto != "" && proto != "fwm" {
			p.say(s.get("protocol").line, diag.Error, "write protocol = fwm, or leave it out", "virtual service %d is a firewall mark, not one of %s", mark, proto)
			return false
		}
		out.Mark, out.V6 = uint32(mark), s.own.v6
	} else {
		host, port, err := splitHost(name.text)
		if err == nil && port == "" {
			err = errNoPort
		}
		var a netip.AddrPort
		if err == nil {
			a, err = p.address(host, port, s.own.v6)
		}
		if err != nil {
			p.say(name.line, diag.Error, "write ADDRESS:PORT or a firewall mark", "virtual = %s: %v", name.text, err)
			return false
		}
		if proto == "" {
			if proto = "tcp"; a.Port() == 53 {
				proto = "udp"
			}
		}
		if proto == "fwm" {
			p.say(s.get("protocol").line, diag.Error, "write tcp or udp", "virtual service %s is an address, not a firewall mark", name.text)
			return false
		}
		out.Addr, out.Protocol = a, ipvs.Protocol(strings.ToUpper(proto))
	}
	out.Scheduler = strings.ToLower(cmp.Or(s.text("scheduler"), defaultScheduler))
	out.Persistent = s.seconds(0, "persistent")
	if m := s.get("netmask"); m.text != "" {
		out.Group, _ = maskBits(m.text)
	}
	if out.OnePacket = s.yes("ops", "no"); out.OnePacket && out.Protocol != ipvs.UDP {
		p.say(s.get("ops").line, diag.Error, "remove ops", "only services of UDP are scheduled packet by packet")
		return false
	}
	return true
}
