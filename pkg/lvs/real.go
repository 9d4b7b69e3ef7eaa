package lvs

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/quorate/quorate/pkg/lvs/ipvs"
)

// Real is a real server, written as "HOST[:PORT] [OPTION=VALUE]...".
type Real struct {
	// Name is the host name, if HOST is one. Its address is in the option address; see [Service.Resolve].
	Name string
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

// hostName matches a name with an optional port. The last label has a letter, unlike that of a mistyped address.
var hostName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^((?:\w[\w-]*\.)*(?:\d[\d_-]*)?[a-z][\w-]*\.?)(?::(\d+))?$`)
})

// ParseHost reads an address or a host name, either with an optional port.
func ParseHost(text string) (r Real, err error) {
	if r.Addr, err = ParseServer(text); err == nil {
		return r, nil
	}
	if m := hostName().FindStringSubmatch(strings.ToLower(text)); m != nil {
		if port, err := strconv.ParseUint(cmp.Or(m[2], "0"), 10, 16); err == nil {
			r.Name, r.Addr = m[1], netip.AddrPortFrom(netip.Addr{}, uint16(port))
			return r, nil
		}
	}
	return r, fmt.Errorf("%w, nor a host name", err)
}

// Host is the server's name, or else its address.
func (r Real) Host() string { return cmp.Or(r.Name, r.Addr.Addr().String()) }

// ParseReal reads a real server.
func ParseReal(text string) (r Real, err error) {
	head, o, err := parseOptions(text, "weight", "method", "max", "min", "drained", "check", "address")
	if err != nil {
		return r, fmt.Errorf("real server %q: %w", text, err)
	}
	if r, err = ParseHost(head); err != nil {
		return r, err
	}
	v := &values{get: o.last}
	if a := v.host("address"); r.Name != "" {
		r.Addr = netip.AddrPortFrom(a, r.Addr.Port())
	} else if a.IsValid() {
		return r, fmt.Errorf("real server %s: the option address is for a host name", head)
	}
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
	text := r.Host()
	if r.Addr.Port() != 0 {
		text = net.JoinHostPort(text, fmt.Sprint(r.Addr.Port()))
	}
	if r.Name != "" && r.Addr.Addr().IsValid() {
		text += Option("address", r.Addr.Addr().String())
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
	return r.destination(&ipvs.Service{Addr: s.Virtual()}, "").Addr
}

// Selects reports whether r, which stands for every port if it has none, means the server with this name or address.
func (r Real) Selects(name string, at netip.AddrPort) bool {
	return (r.Name != "" && r.Name == name || r.Addr.Addr() == at.Addr()) && (r.Addr.Port() == 0 || r.Addr.Port() == at.Port())
}

// EditReals calls edit for each real server that server selects, removes those for which
// it returns false, and reports whether there was any.
func (s *Service) EditReals(server Real, edit func(*Real) (keep bool)) (found bool) {
	var out []string
	for _, text := range s.Reals {
		if r, err := ParseReal(text); err == nil && server.Selects(r.Name, s.Endpoint(r)) {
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
