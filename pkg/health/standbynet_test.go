package health

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/lvs"
)

const vip = `<primitive id="v" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="i"><nvpair id="ip" name="ip" value="10.0.0.9"/></instance_attributes>
<operations><op id="m" name="monitor" interval="10s"/></operations></primitive>`

func TestStandbyNetworks(t *testing.T) {
	type network = finding.Network
	ip, prefix := netip.MustParseAddr, netip.MustParsePrefix
	usual := func() network {
		return network{AllRoutes: true, NAT: []finding.NAT{{Service: "web", Address: ip("10.0.0.9")}},
			Links:  []finding.Link{{Name: "eth0", Subnets: []netip.Prefix{prefix("10.0.0.0/24")}, MTU: 1500, Sysctls: map[string]int{}}},
			Routes: []finding.Route{{To: prefix("0.0.0.0/0"), Via: ip("10.0.0.254"), Link: "eth0", Learned: true}}}
	}
	route := func(r finding.Route) func(owner, standby *network) {
		return func(owner, _ *network) { owner.Routes = append(owner.Routes, r) }
	}
	far := prefix("10.9.0.0/16")
	for name, c := range map[string]struct {
		change func(owner, standby *network)
		state  finding.Level
		says   string
	}{
		"alike":              {func(_, _ *network) {}, finding.Healthy, ""},
		"no default route":   {func(_, s *network) { s.Routes = nil }, finding.Degraded, "no default route"},
		"only the standby's": {func(o, _ *network) { o.Routes = nil }, finding.Healthy, ""},
		"another router":     {func(_, s *network) { s.Routes[0].Via = ip("10.0.0.253") }, finding.Healthy, ""},
		"too many routes":    {func(_, s *network) { s.Routes, s.AllRoutes = nil, false }, finding.Healthy, ""},
		"older version":      {func(_, s *network) { *s = network{} }, finding.Healthy, ""},
		"unknown agent":      {func(o, s *network) { s.Routes, o.Exempt = nil, []string{"v"} }, finding.Healthy, ""},
		"static route":       {route(finding.Route{To: far, Via: ip("10.0.0.253"), Link: "eth0"}), finding.Healthy, "lacks the route 10.9.0.0/16 via 10.0.0.253"},
		"same router":        {route(finding.Route{To: far, Via: ip("10.0.0.254"), Link: "eth0"}), finding.Healthy, ""},
		"other interface":    {route(finding.Route{To: far, Link: "wg0"}), finding.Healthy, ""},
		"learned":            {route(finding.Route{To: far, Link: "eth0", Learned: true}), finding.Healthy, ""},
		"rule":               {route(finding.Route{To: prefix("0.0.0.0/0"), Via: ip("10.0.0.253"), Link: "eth0", From: prefix("10.0.0.9/32")}), finding.Healthy, "by a rule from 10.0.0.9/32"},
		"rule for the node":  {route(finding.Route{To: far, Link: "eth0", From: prefix("10.0.0.1/32")}), finding.Healthy, ""},
		"lower MTU":          {func(_, s *network) { s.Links[0].MTU = 1400 }, finding.Healthy, "MTU is 1400, not 1500"},
		"strict":             {func(_, s *network) { s.Links[0].Sysctls["rp_filter"] = 1 }, finding.Healthy, "rp_filter is 1, not 0"},
		"more generous": {func(_, s *network) {
			s.Links[0].MTU, s.Links[0].Sysctls = 9000, map[string]int{"rp_filter": 2, "ip_forward": 1}
		}, finding.Healthy, ""},
		"a director forwards": {func(o, _ *network) { o.Links[0].Sysctls["ip_forward"] = 1 }, finding.Healthy, ""},
		"a router forwards":   {func(o, _ *network) { o.NAT, o.Links[0].Sysctls["ip_forward"] = nil, 1 }, finding.Healthy, "ip_forward is 0, not 1"},
		"drops replies":       {func(_, s *network) { s.NAT[0].Drops = "the rule" }, finding.Degraded, "real servers of web: the rule"},
		"both drop":           {func(o, s *network) { o.NAT[0].Drops, s.NAT[0].Drops = "x", "x" }, finding.Healthy, ""},
		"no source NAT":       {func(o, _ *network) { o.NAT[0].Translates = "the rule" }, finding.Healthy, "no source NAT"},
	} {
		in := scene{resources: vip, constraints: location("l", "v", "a", "100")}.input(t)
		owner, standby := usual(), usual()
		c.change(&owner, &standby)
		in.Local.Observed.Readiness.Network = owner
		for _, st := range in.Members {
			st.Observed.Readiness.Network = standby
		}
		if r := assess(t, in); r.State != c.state || says(r, c.says) != (c.says != "") {
			t.Errorf("%s: %s with %v", name, r.State, r.Findings)
		}
	}
}

func TestOtherFilesystem(t *testing.T) {
	for uuid, want := range map[string]finding.Level{"1": finding.Healthy, "": finding.Healthy, "2": finding.Degraded} {
		in := scene{nodes: "a b c", resources: primitive("fs"), constraints: location("l", "fs", "a", "100")}.input(t)
		in.Local.Observed.Readiness.Setups = []finding.Setup{{Resource: "fs", Active: true, UUID: "1"}}
		for _, st := range in.Members {
			st.Observed.Readiness.Setups = []finding.Setup{{Resource: "fs", UUID: uuid}}
		}
		if r := assess(t, in); r.State != want || says(r, "another file system") != (want == finding.Degraded) {
			t.Errorf("UUID %q: %s with %v", uuid, r.State, r.Findings)
		}
	}
}

func TestReturnRouteIsUnproved(t *testing.T) {
	for method, want := range map[string]bool{"nat": true, "dr": false} {
		director := `<clone id="` + lvs.CloneID + `">` + primitive("lvs-director", set("meta_attributes", "m1", "lvs.web.address", "10.0.0.9:80"),
			set("meta_attributes", "m2", "lvs.web.real.1", "10.1.0.11"), set("meta_attributes", "m3", "lvs.web.method", method)) + `</clone>`
		if r := assess(t, scene{resources: vip + director}.input(t)); strings.Contains(r.Unproved, "real servers of web") != want {
			t.Errorf("%s: %q", method, r.Unproved)
		}
	}
}
