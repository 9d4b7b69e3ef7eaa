package director

import (
	"net/netip"
	"slices"

	"github.com/quorate/quorate/pkg/lvs/ipvs"
	"github.com/quorate/quorate/pkg/lvs/ldirectord"
)

// A service with several ports is one to the director, and one for each port to the kernel.
// This file adds up what the kernel tells of them.

// firstPorts has the first port of each service that has several, by the key of each further one.
type firstPorts map[string]uint16

func firstPortsOf(cfg *ldirectord.Config) firstPorts {
	first := firstPorts{}
	if cfg == nil {
		return first
	}
	for _, v := range cfg.Virtuals {
		for _, s := range v.Spread(v.Service)[1:] {
			first[s.Key()] = v.Service.Addr.Port()
		}
	}
	return first
}

func onPort(at netip.AddrPort, port uint16) netip.AddrPort {
	return netip.AddrPortFrom(at.Addr(), port)
}

// fold adds the counters of further ports to those of the first.
func (first firstPorts) fold(table ipvs.Table) {
	if len(first) == 0 {
		return
	}
	byKey := map[string]*ipvs.Service{}
	for i := range table {
		byKey[table[i].Key()] = &table[i]
	}
	add := func(sum *ipvs.Stats, s ipvs.Stats) {
		sum.Conns, sum.InBytes, sum.OutBytes = sum.Conns+s.Conns, sum.InBytes+s.InBytes, sum.OutBytes+s.OutBytes
	}
	for _, s := range table {
		port := first[s.Key()]
		s.Addr = onPort(s.Addr, port)
		sum := byKey[s.Key()]
		if port == 0 || sum == nil {
			continue
		}
		add(&sum.Stats, s.Stats)
		for _, d := range s.Destinations {
			if i := slices.IndexFunc(sum.Destinations, func(x ipvs.Destination) bool { return x.Addr == onPort(d.Addr, port) }); i >= 0 {
				to := &sum.Destinations[i]
				to.Active, to.Inactive = to.Active+d.Active, to.Inactive+d.Inactive
				add(&to.Stats, d.Stats)
			}
		}
	}
}

// foldConnections makes connections to further ports count for the first.
func (first firstPorts) foldConnections(list []ipvs.Connection) {
	if len(first) == 0 {
		return
	}
	for i, c := range list {
		if port := first[(&ipvs.Service{Protocol: ipvs.Protocol(c.Protocol), Addr: c.Virtual}).Key()]; port != 0 {
			list[i].Virtual, list[i].Destination = onPort(c.Virtual, port), onPort(c.Destination, port)
		}
	}
}

// kernelKeys returns the keys of all that the services are in the kernel.
func (m *Machine) kernelKeys() (keys []string) {
	for _, s := range m.services {
		for _, k := range s.Spread(s.Service) {
			keys = append(keys, k.Key())
		}
	}
	return keys
}
