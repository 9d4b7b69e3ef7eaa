package director

import (
	"net/netip"
	"slices"

	"github.com/quorate/quorate/pkg/lvs/ipvs"
	"github.com/quorate/quorate/pkg/probe"
)

// watchesRemoval tells that some service leaves it to people to remove servers that are
// down for good (readdquiescent = no).
func (m *Machine) watchesRemoval() bool {
	for _, s := range m.services {
		if s.Quiescent && !s.Readd {
			return true
		}
	}
	return false
}

// adopt lets servers that serve in the kernel's table go on until their first check, so
// that taking a service over from another program interrupts nothing.
func (m *Machine) adopt(actual ipvs.Table) {
	serving := map[string]bool{}
	for _, s := range actual {
		for _, d := range s.Destinations {
			serving[s.Key()+" "+d.Addr.String()] = d.Weight > 0
		}
	}
	for _, s := range m.services {
		for _, r := range s.servers {
			r.adopted = serving[healthKey(s, r)]
		}
	}
}

// Present takes the table that the kernel had. A server that is down, was there with
// weight 0 and has been removed by somebody stays away until it is up again, where the
// configuration says so.
func (m *Machine) Present(actual ipvs.Table) {
	for _, s := range m.services {
		if !s.Quiescent || s.Readd {
			continue
		}
		there := map[netip.AddrPort]bool{}
		found := false
		for i := range actual {
			if actual[i].Key() == s.key {
				found = true
				for _, d := range actual[i].Destinations {
					there[d.Addr] = true
				}
			}
		}
		for _, r := range s.servers {
			switch {
			case r.up || !found:
				r.placed, r.removed = there[r.Addr], false
			case there[r.Addr]:
				r.placed = true
			case r.placed && !r.removed:
				r.removed, m.out.Changed = true, true
				m.log("Real server %s (%s) was removed by hand and stays away while it is down", r.Addr, s.name)
			}
		}
	}
}

// substitute returns the scheduler that stands in for dh while a server is in the table
// with weight 0, or "". dh drops the packets that hash to such a server, and removing the
// server would end its connections. lblc also chooses by destination, but passes it over.
// A file gets exactly the scheduler that it names.
func (s *service) substitute() string {
	if s.Service.Scheduler != "dh" || s.Drained == nil {
		return ""
	}
	if slices.ContainsFunc(s.servers, func(r *server) bool { return r.up && (r.drained || r.weight() == 0) || r.known && !r.up && s.Quiescent }) {
		return "lblc"
	}
	return ""
}

// joined returns the checks that run already, and that a new server shares. It need not
// wait for their next turn.
func (m *Machine) joined() (out []probe.Spec) {
	for spec, servers := range m.byCheck {
		if slices.ContainsFunc(servers, func(r *server) bool { return r.known }) && slices.ContainsFunc(servers, func(r *server) bool { return !r.known }) {
			out = append(out, spec)
		}
	}
	return out
}
