package director

import (
	"fmt"
	"maps"
	"net/netip"

	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
	"github.com/quorate/quorate/pkg/probe"
)

// meter is what the metrics need beside the kernel's counters.
type meter struct {
	failed  map[probe.Spec]uint64
	unsaved bool
}

func (m *meter) checked(spec probe.Spec, o probe.Outcome) {
	if m.failed == nil {
		m.failed = map[probe.Spec]uint64{}
	}
	if o.Err != nil {
		m.failed[spec]++
	}
}

// counters returns the failed checks, and the traffic of what actual, the kernel's table, has.
// The kernel's numbers are passed on as they are: they outlast a restart of the director, and
// otherwise begin again at 0, which is all that Prometheus needs.
func (m *Machine) counters(kernel ipvs.Backend, actual ipvs.Table, failed map[probe.Spec]uint64) []lvs.ServiceCounters {
	type place struct {
		service string
		server  netip.AddrPort
	}
	traffic := map[place]*lvs.Traffic{}
	note := func(at place, s ipvs.Stats) {
		traffic[at] = &lvs.Traffic{Connections: s.Conns, InBytes: s.InBytes, OutBytes: s.OutBytes}
	}
	for _, s := range actual {
		if key := s.Key(); ipvs.Counted(kernel, &s) {
			note(place{service: key}, s.Stats)
			for _, d := range s.Destinations {
				note(place{key, d.Addr}, d.Stats)
			}
		}
	}
	var out []lvs.ServiceCounters
	for i, v := range m.report(nil) {
		s := m.services[i]
		c := lvs.ServiceCounters{Name: v.Name, Protocol: v.Protocol, Traffic: traffic[place{service: s.key}]}
		for _, r := range s.servers {
			c.Servers = append(c.Servers, lvs.ServerCounters{Address: r.Addr.String(), Traffic: traffic[place{s.key, r.Addr}], FailedChecks: failed[r.Check]})
		}
		out = append(out, c)
	}
	return out
}

// saveCounters leaves the last count for the metrics.
func (d *Daemon) saveCounters() {
	maps.DeleteFunc(d.meter.failed, func(spec probe.Spec, _ uint64) bool { return d.m.byCheck[spec] == nil })
	err := lvs.WriteCounters(d.CountersFile, d.m.counters(d.Kernel, d.counter.last.table, d.meter.failed))
	if err != nil && !d.meter.unsaved {
		d.Log(fmt.Sprintf("The metrics of the traffic are out of date: %v", err))
	}
	d.meter.unsaved = err != nil
}
