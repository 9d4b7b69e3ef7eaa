package ldirectord

import (
	"cmp"
	"fmt"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
	"github.com/quorate/quorate/pkg/probe"
)

// plan makes the check of a real server; request and receive are those of its line, nil
// where it has none. It is nil for services that are not checked.
type plan func(to netip.AddrPort, request, receive *string) (probe.Spec, error)

// plan reads how the servers of a service are checked, and sets its mode.
func (p *parser) plan(s scope, v *Virtual) (plan, bool) {
	typ := strings.ToLower(cmp.Or(s.text("checktype"), "negotiate"))
	kind := strings.ToLower(s.text("service"))
	port := v.Service.Addr.Port()
	if kind == "" {
		kind = cmp.Or(servicePorts[port], "none")
	}
	udp := v.Service.Protocol == ipvs.UDP
	every, _ := strconv.Atoi(typ)
	switch {
	case typ == "on":
		v.Mode = On
		return nil, true
	case typ == "off":
		v.Mode = Off
		return nil, true
	case kind == "none" && typ == "negotiate":
		v.Mode = On
		p.say(s.own.line, diag.Warning, "write service = NAME, or checktype = connect", "the servers of %s are not checked: no service is known for port %d", s.own.name.text, port)
		return nil, true
	case kind == "none" && every > 0:
		typ, every = "connect", 0
	}
	need := map[string][]string{"mysql": {"login", "database", "request"}, "pgsql": {"login", "database", "request"}, "radius": {"login", "secret"}}
	if typ == "negotiate" || every > 0 {
		for _, k := range need[kind] {
			if s.text(k) == "" {
				p.say(s.own.line, diag.Error, "add it, or write checktype = connect", "service %s cannot be asked without %s", kind, k)
				return nil, false
			}
		}
		if kind == "oracle" {
			p.say(s.own.line, diag.Warning, "write checktype = external for a query", "of an Oracle server only the listener is asked: login, database and request have no effect")
		}
	}
	soon := s.seconds(defaultConnectTimeout, "checktimeout", "negotiatetimeout")
	return func(to netip.AddrPort, request, receive *string) (probe.Spec, error) {
		realPort := to.Port()
		if n := s.num("checkport", 0); n > 0 {
			to = netip.AddrPortFrom(to.Addr(), uint16(n))
		}
		spec := probe.Spec{Addr: to, Timeout: soon}
		switch typ {
		case "external", "external-perl":
			spec.Kind, spec.Command = probe.External, cmp.Or(s.text("checkcommand"), "/bin/true")
			spec.Args = [4]string{v.Service.Addr.Addr().String(), strconv.Itoa(int(port)), to.Addr().String(), strconv.Itoa(int(realPort))}
			if v.Service.Mark != 0 {
				spec.Args[0] = strconv.Itoa(int(v.Service.Mark))
			}
			return spec, nil
		case "ping":
			spec.Kind, spec.Tries = probe.Ping, s.num("checkcount", 1)
			spec.Timeout *= time.Duration(spec.Tries)
			return spec, nil
		}
		if to.Port() == 0 {
			for n, name := range servicePorts {
				if name == kind {
					to = netip.AddrPortFrom(to.Addr(), n)
				}
			}
			if to.Port() == 0 {
				return spec, fmt.Errorf("%s has no port to check; write checkport = NUMBER", to.Addr())
			}
			spec.Addr = to
		}
		spec.UDP = udp
		if typ == "connect" {
			spec.Kind = probe.Connect
			return spec, nil
		}
		spec.Kind, spec.Every = probe.Kind(kind), every
		spec.Timeout = s.seconds(defaultNegotiateTimeout, "negotiatetimeout", "checktimeout")
		spec.Request, spec.Receive = s.text("request"), s.text("receive")
		if request != nil {
			spec.Request = *request
		}
		if receive != nil {
			spec.Receive = *receive
		}
		spec.Login, spec.Password, spec.Database, spec.Secret = s.text("login"), s.text("passwd"), s.text("database"), s.text("secret")
		if strings.HasPrefix(kind, "http") {
			spec.Host, spec.Method = s.text("virtualhost"), strings.ToUpper(s.text("httpmethod"))
			spec.Ldirectord = true
			if kind != "http_proxy" {
				return spec, p.otherPlace(&spec)
			}
		}
		return spec, nil
	}, true
}

// otherPlace makes a request that is a whole URL go where the URL says.
func (p *parser) otherPlace(spec *probe.Spec) error {
	if !strings.HasPrefix(spec.Request, "http://") && !strings.HasPrefix(spec.Request, "https://") {
		return nil
	}
	u, err := url.Parse(spec.Request)
	if err != nil {
		return err
	}
	spec.Kind = probe.Kind(u.Scheme)
	a, err := p.address(u.Hostname(), cmp.Or(u.Port(), u.Scheme), spec.Addr.Addr().Is6())
	spec.Addr = a
	return err
}
