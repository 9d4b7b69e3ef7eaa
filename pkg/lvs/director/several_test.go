package director

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
)

func TestSeveralPortsAreOneService(t *testing.T) {
	cfg, refused := compileSetup(lvs.Setup{Services: []lvs.Service{
		{Name: "web", Settings: map[string]string{"address": "192.0.2.10:80,443,8000-8001"}, Reals: []string{"web1 address=10.0.0.11"}, Checks: []string{"none"}},
	}}, nil)
	m := New(cfg, nil, time.Now())
	table := m.Table()
	if len(refused) > 0 || len(table) != 4 || len(m.memory().Services) != 4 {
		t.Fatal(refused, table, m.memory())
	}
	for i, s := range table {
		if s.Destinations[0].Addr.Port() != s.Addr.Port() {
			t.Errorf("%s leads to %s", s.Addr, s.Destinations[0].Addr)
		}
		table[i].Stats.Conns, table[i].Destinations[0].Active = 10, 2
	}
	firstPortsOf(cfg).fold(table)
	report, counters := m.report(table), m.counters(new(ipvs.Kernel), table, nil)
	if len(report) != 1 || report[0].Title() != "tcp 192.0.2.10:80,443,8000-8001" || !slices.Equal(report[0].OpenPorts(), []uint16{80, 443}) {
		t.Fatal(report)
	}
	if r := report[0].Servers[0]; r.Active != 8 || r.Name != "web1" || counters[0].Traffic.Connections != 40 {
		t.Error(r, counters[0].Traffic)
	}
}
