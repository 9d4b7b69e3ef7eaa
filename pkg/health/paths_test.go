package health

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health/clientpath"
)

func TestPathsInTheStatus(t *testing.T) {
	type (
		entry = clientpath.Entry
		held  = clientpath.Held
	)
	ip, ports := netip.MustParseAddr("192.0.2.10"), []uint16{0, 80}
	hung := clientpath.Hung{Ports: ports[1:], PID: 7, Name: "haproxy"}
	well := entry{Worked: ports, Held: &held{Ports: ports}}
	for name, c := range map[string]struct {
		holder, standby  entry
		unheard, differs bool
		want             string
	}{
		"well":                   {holder: well, want: "verified"},
		"an older holder":        {want: "not-verified"},
		"never answered":         {holder: entry{Worked: ports[:1], Held: &held{Ports: ports, Unverified: ports[1:]}}, want: "not-verified unproved"},
		"down":                   {holder: entry{Worked: ports, Held: &held{Ports: ports, Down: ports[1:], Why: clientpath.Silent}}, want: "down no-path/no-answer"},
		"b lacks a port":         {holder: entry{Serves: ports[1:], Worked: ports, Held: &held{Ports: ports}}, differs: true, want: "verified unfit/wrong-port"},
		"a has lost it too":      {holder: entry{Worked: ports, Held: &held{Ports: ports, Down: ports[1:], Why: clientpath.Refused}}, differs: true, want: "down no-path/refused"},
		"an old verdict":         {holder: well, standby: entry{Held: &held{Ports: ports, Down: ports[1:]}}, want: "verified"},
		"it has left b":          {holder: well, standby: entry{Left: &clientpath.Left{Port: 80, Why: clientpath.Silent, Proved: true}}, want: "verified unfit/port-blocked"},
		"a has not answered yet": {holder: well, standby: entry{Left: &clientpath.Left{Port: 80, Why: clientpath.Silent, Proved: true, Lasts: true}}, want: "down no-path/no-answer unfit/port-blocked"},
		"without a proof":        {holder: well, standby: entry{Left: &clientpath.Left{Port: 80, Why: clientpath.Silent}}, want: "verified no-path/moved-away"},
		"a's server is stopped":  {holder: entry{Hung: hung, Worked: ports, Held: &held{Ports: ports, Down: ports[1:], Why: clientpath.Hangs}}, want: "down no-path/server-stopped"},
		"b's is":                 {holder: well, standby: entry{Hung: hung}, want: "verified unfit/server-stopped"},
		"b is cut off":           {holder: well, unheard: true, want: "verified unfit/no-network"},
	} {
		in := scene{resources: `<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">` + set("instance_attributes", "p", "ip", ip.String()) + `</primitive>`,
			constraints: location("l", "vip", "a", "100") + location("m", "vip", "c", "50")}.input(t)
		if c.differs {
			in.Local.Observed.Readiness.Setups = []finding.Setup{{Resource: "vip", Active: true, Listening: ports[1:]}}
			in.Members[0].Observed.Readiness.Setups = []finding.Setup{{Resource: "vip", Running: true}}
		}
		status := in.Root.First("status")
		for i, e := range []entry{c.holder, c.standby} {
			r := clientpath.Report{Entries: map[string]entry{"vip": e}, Sights: map[netip.Addr]clientpath.Sight{ip: {Node: "a", Long: c.unheard}}}
			state, pair := status.All("node_state")[i], cib.New("nvpair", "id", fmt.Sprint("path", i), "name", clientpath.Attribute, "value", r.Encode())
			status = status.WithReplaced(state, state.WithReplaced(state.First("transient_attributes"), cib.New("transient_attributes").WithChild(cib.New("instance_attributes").WithChild(pair))))
		}
		in.Root = in.Root.WithReplaced(in.Root.First("status"), status)
		r := assess(t, in)
		got := string(r.Resources[0].Path.State)
		for _, f := range r.Findings {
			if f.Cause != "" {
				got += " " + f.Code + "/" + string(f.Cause)
			}
		}
		if strings.Contains(r.Unproved, "vip port 80 (not verified") {
			got += " unproved"
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
