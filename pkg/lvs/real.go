package lvs

import (
	"cmp"
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"github.com/quorate/quorate/pkg/lvs/ipvs"
)

// Real is a real server, written as "ADDRESS[:PORT] [OPTION=VALUE]...".
type Real struct {
	// Destination has port 0 and no Forward where those of the service apply.
	ipvs.Destination
	Drained bool
	// Checks replace those of the service.
	Checks []string
}

// MethodName is the word for a way of forwarding; "" for none.
func MethodName(f ipvs.Forward) string {
	return map[ipvs.Forward]string{ipvs.Masq: "nat", ipvs.Route: "dr", ipvs.Tunnel: "tunnel"}[f]
}

// MaxWeight is the greatest weight of a real server.
const MaxWeight = 65535

// ParseServer reads ADDRESS or ADDRESS:PORT.
func ParseServer(text string) (netip.AddrPort, error) {
	if a, err := netip.ParseAddrPort(text); err == nil && isHost(a.Addr()) {
		return a, nil
	}
	if a, err := netip.ParseAddr(strings.Trim(text, "[]")); err == nil && isHost(a) {
		return netip.AddrPortFrom(a, 0), nil
	}
	return netip.AddrPort{}, fmt.Errorf("real server %q is not an IP address such as 10.0.0.11, 10.0.0.11:8080 or [2001:db8::11]:8080", text)
}

// ParseReal reads a real server.
func ParseReal(text string) (r Real, err error) {
	head, o, err := parseOptions(text, "weight", "method", "max", "min", "drained", "check")
	if err != nil {
		return r, fmt.Errorf("real server %q: %w", text, err)
	}
	if r.Addr, err = ParseServer(head); err != nil {
		return r, err
	}
	v := &values{get: o.last}
	if r.Weight = 1; o["weight"] != nil {
		r.Weight = v.number("weight", 0, MaxWeight)
	}
	r.Upper, r.Lower = uint32(v.number("max", 0, 1<<31-1)), uint32(v.number("min", 0, 1<<31-1))
	r.Forward, r.Drained, r.Checks = v.method(), v.yes("drained"), o["check"]
	if v.err != nil {
		return r, fmt.Errorf("real server %s: %w", head, v.err)
	}
	return r, nil
}

// String is the text that [ParseReal] reads.
func (r Real) String() string {
	text := r.Addr.String()
	if r.Addr.Port() == 0 {
		text = r.Addr.Addr().String()
	}
	if r.Weight != 1 {
		text += Option("weight", strconv.Itoa(r.Weight))
	}
	text += Option("method", MethodName(r.Forward))
	if r.Upper != 0 {
		text += Option("max", fmt.Sprint(r.Upper))
	}
	if r.Lower != 0 {
		text += Option("min", fmt.Sprint(r.Lower))
	}
	if r.Drained {
		text += Option("drained", "yes")
	}
	for _, c := range r.Checks {
		text += Option("check", c)
	}
	return text
}

func (r Real) destination(s *ipvs.Service, method ipvs.Forward) ipvs.Destination {
	d := r.Destination
	d.Addr = netip.AddrPortFrom(d.Addr.Addr(), cmp.Or(d.Addr.Port(), s.Addr.Port()))
	d.Forward = cmp.Or(d.Forward, method)
	return d
}

// Endpoint is where a real server of the service listens.
func (s Service) Endpoint(r Real) netip.AddrPort {
	virtual, _ := netip.ParseAddrPort(s.Get("address")) // a firewall mark has no port
	return r.destination(&ipvs.Service{Addr: virtual}, "").Addr
}

// Selects reports whether server, which stands for every port if it has none, names a.
func Selects(server, a netip.AddrPort) bool {
	return server == a || server.Port() == 0 && server.Addr() == a.Addr()
}

// EditReals calls edit for each real server that server selects, removes those for which
// it returns false, and reports whether there was any.
func (s *Service) EditReals(server netip.AddrPort, edit func(*Real) (keep bool)) (found bool) {
	var out []string
	for _, text := range s.Reals {
		if r, err := ParseReal(text); err == nil && Selects(server, s.Endpoint(r)) {
			if found = true; !edit(&r) {
				continue
			}
			text = r.String()
		}
		out = append(out, text)
	}
	s.Reals = out
	return found
}
