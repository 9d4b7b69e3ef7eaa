package ldirectord

import (
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
)

var errNoPort = errors.New("the port is missing")

// forwards are the words for ways of forwarding.
var forwards = map[string]ipvs.Forward{"gate": ipvs.Route, "masq": ipvs.Masq, "ipip": ipvs.Tunnel}

// Parts of a line of a server.
var (
	quoted = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`"((?:[^"\\]|\\.)*)"(?:\s*,?\s*"((?:[^"\\]|\\.)*)")?`)
	})
	threshold = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`"?<([lu]):(\d+)>"?`) })
)

// maxRange bounds a range of addresses.
const maxRange = 4096

// maxServers and maxVirtuals bound a whole file, in which each line may be such a range.
const (
	maxServers  = 50_000
	maxVirtuals = 10_000
)

// servers reads a line of real or fallback: the servers of a range are many.
func (p *parser) servers(line value, v *Virtual, check plan) []Real {
	bad := func(remedy, format string, args ...any) []Real {
		p.say(line.line, diag.Error, remedy, "%s: %s", line.text, fmt.Sprintf(format, args...))
		return nil
	}
	const usage = "write ADDRESS[:PORT] gate|masq|ipip [WEIGHT]"
	rest := line.text
	tmpl := Real{Line: line.line, Destination: ipvs.Destination{Forward: ipvs.Route, Weight: 1}}
	for _, m := range threshold().FindAllStringSubmatch(rest, -1) {
		n, err := strconv.ParseUint(m[2], 10, 32)
		if err != nil {
			return bad("", "%s is not a number of connections", m[2])
		}
		if m[1] == "l" {
			tmpl.Lower = uint32(n)
		} else {
			tmpl.Upper = uint32(n)
		}
	}
	rest = threshold().ReplaceAllString(rest, "")
	var request, receive *string
	if m := quoted().FindStringSubmatchIndex(rest); m != nil {
		r := rest[m[2]:m[3]]
		request = &r
		if m[4] >= 0 {
			r := rest[m[4]:m[5]]
			if err := expression(r); err != nil {
				return bad("", "%v", err)
			}
			receive = &r
		}
		rest = rest[:m[0]] + " " + rest[m[1]:]
	}
	rest, _, _ = strings.Cut(rest, "#")
	f := strings.Fields(strings.ReplaceAll(rest, ",", " "))
	if len(f) == 0 {
		return bad(usage, "the server is missing")
	}
	for i, w := range f[1:] {
		fw, ok := forwards[strings.ToLower(w)]
		n, err := strconv.Atoi(strings.TrimPrefix(w, "weight="))
		switch {
		case i == 0 && ok:
			tmpl.Forward = fw
		case i > 0 && err == nil && n >= 0:
			tmpl.Weight = n
		default:
			return bad(usage, "%q has no meaning there", w)
		}
	}
	if len(f) == 1 && check != nil {
		return bad(usage, "the way of forwarding is missing")
	}
	from, to, many := strings.Cut(f[0], "->")
	last := from
	if many {
		last = to
	}
	lastHost, port, err := splitHost(last)
	if err != nil {
		return bad(usage, "%v", err)
	}
	if !many {
		from = lastHost
	}
	first, err := p.address(from, port, v.Service.V6 || v.Service.Addr.Addr().Is6())
	if err != nil {
		return bad("", "%v", err)
	}
	end := first
	if many {
		if end, err = p.address(lastHost, port, false); err != nil {
			return bad("", "%v", err)
		}
	}
	if end.Addr().Less(first.Addr()) {
		return bad("write the lower address first", "the range ends before it begins")
	}
	// Only NAT can change the port (ipvsadm(8)).
	if want := v.Service.Addr.Port(); v.Service.Mark == 0 && first.Port() != want && (tmpl.Forward != ipvs.Masq || first.Port() == 0) {
		if first.Port() != 0 {
			p.say(line.line, diag.Warning, "write masq, or the port of the virtual service", "%s: port %d becomes %d: only masq changes ports", f[0], first.Port(), want)
		}
		first = netip.AddrPortFrom(first.Addr(), want)
	}
	var out []Real
	for a := first.Addr(); ; a = a.Next() {
		if p.reals++; p.reals == maxServers+1 {
			return bad("divide them among several files", "there are more than %d real servers", maxServers)
		} else if p.reals > maxServers {
			return nil
		}
		r := tmpl
		r.Addr, r.Host = netip.AddrPortFrom(a, first.Port()), a.String()
		if !many {
			r.Host = from
		}
		if check != nil {
			if r.Check, err = check(r.Addr, request, receive); err != nil {
				return bad("", "%v", err)
			}
		}
		if out = append(out, r); len(out) > maxRange {
			return bad("write several ranges", "the range has more than %d addresses", maxRange)
		}
		if a == end.Addr() {
			return out
		}
	}
}

// splitHost splits HOST[:PORT] and [ADDRESS6][:PORT].
func splitHost(s string) (host, port string, err error) {
	if inside, ok := strings.CutPrefix(s, "["); ok {
		host, port, ok = strings.Cut(inside, "]")
		if ok && (port == "" || port[0] == ':') {
			return host, strings.TrimPrefix(port, ":"), nil
		}
		return "", "", fmt.Errorf("%q is not [ADDRESS]:PORT", s)
	}
	if _, err := netip.ParseAddr(s); err == nil {
		return s, "", nil
	}
	host, port, _ = strings.Cut(s, ":")
	if host == "" || strings.Contains(port, ":") {
		return "", "", fmt.Errorf("%q is not ADDRESS:PORT; IPv6 addresses stand in brackets", s)
	}
	return host, port, nil
}
