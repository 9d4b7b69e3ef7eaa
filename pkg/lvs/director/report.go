package director

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
	"github.com/quorate/quorate/pkg/sys/plain"
)

// report describes the services, in the order of the configuration. Connections are those
// of actual, the kernel's table.
func (m *Machine) report(actual ipvs.Table) []lvs.ServiceReport {
	counted := map[string]map[netip.AddrPort]ipvs.Destination{}
	for _, s := range actual {
		byAddr := make(map[netip.AddrPort]ipvs.Destination, len(s.Destinations))
		for _, d := range s.Destinations {
			byAddr[d.Addr] = d
		}
		counted[s.Key()] = byAddr
	}
	out := make([]lvs.ServiceReport, 0, len(m.services))
	for _, s := range m.services {
		v := lvs.ServiceReport{Name: cmp.Or(s.Name, s.name), Address: s.name, Ports: s.Ports, Protocol: strings.ToLower(string(s.Service.Protocol))}
		if v.Substitute = s.substitute(); s.Service.Mark != 0 {
			if v.Protocol = "fwm"; s.Service.V6 {
				v.Protocol = "fwm6"
			}
		}
		if s.fallback && s.Fallback != nil {
			v.Fallback = s.Fallback.Addr.String()
		}
		for _, r := range s.servers {
			d := counted[s.key][r.Addr]
			x := lvs.ServerReport{Address: r.Addr.String(), State: lvs.Unknown, Drained: r.drained || r.held, Active: d.Active, Inactive: d.Inactive}
			if host, _ := lvs.ParseHost(r.Host); host.Name != "" { // the address stands for what cannot be read
				x.Name = host.Name
			}
			switch {
			case r.returning:
			case r.up:
				x.State, x.Since = lvs.Up, r.since.Unix()
			case r.known:
				x.State, x.Since, x.Reason = lvs.Down, r.since.Unix(), oneLine(r.why)
			}
			if r.serves() {
				x.Weight = r.weight()
			}
			v.Servers = append(v.Servers, x)
		}
		out = append(out, v)
	}
	return out
}

// oneLine makes an error, which may quote a server, short and safe for terminals and XML.
func oneLine(text string) string {
	return fmt.Sprintf("%.240s", plain.Line(text))
}

// faultGrace is how long a director must be unable to forward before it gives way.
const faultGrace = time.Second

// grace is how long other directors must do better before this one gives way. When servers
// fail or recover for everybody, each director notices within one round of checks; that
// must not move the address.
func (s *service) grace() time.Duration {
	var timeout time.Duration
	for _, r := range s.servers {
		timeout = max(timeout, r.Check.Timeout)
	}
	return s.Interval + timeout + lookEvery
}

// yield fills in why own, which is made of [Machine.report], gives up addresses, and returns
// the node attributes that say so. Handicaps are by key, as are the faults that are proven
// and need no grace.
func (m *Machine) yield(own *lvs.Report, handicaps map[string]string, proven map[string]bool, now time.Time) map[string]string {
	due, attrs := map[string]time.Time{}, map[string]string{}
	for i, s := range m.services {
		v := &own.Services[i]
		why := handicaps[v.Key()]
		if why == "" {
			continue
		}
		at := now.Add(s.grace())
		if proven[v.Key()] {
			at = now
		} else if v.Fault != "" {
			at = now.Add(faultGrace)
		}
		if old, ok := m.yieldAt[s.key]; ok && old.Before(at) {
			at = old
		}
		if due[s.key] = at; !now.Before(at) {
			v.Yields, attrs[v.UnfitAttribute()] = why, why
		}
	}
	m.yieldAt = due
	return attrs
}

// undecided reports whether a service has no server yet, but one that is still unchecked.
func (m *Machine) undecided() bool {
	return slices.ContainsFunc(m.services, func(s *service) bool {
		return !slices.ContainsFunc(s.servers, (*server).serves) && slices.ContainsFunc(s.servers, func(r *server) bool { return !r.known })
	})
}
