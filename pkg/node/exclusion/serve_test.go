package exclusion

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
)

func servedAddress(id string, host int, meta string) string {
	return fmt.Sprintf(`<primitive id="%[1]s" class="ocf" provider="quorate" type="IPaddr2"><instance_attributes id="%[1]s-p"><nvpair id="%[1]s-ip" name="ip" value="192.0.2.%[2]d"/></instance_attributes>
<meta_attributes id="%[1]s-m"><nvpair id="%[1]s-q" name="without-quorum" value="%[3]s"/></meta_attributes></primitive>`, id, host, meta)
}

func agentXML(id, agent string) string {
	return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="quorate" type="%s"/>`, id, agent)
}

func cloneXML(id, agent string) string {
	return `<clone id="` + id + `s">` + agentXML(id, agent) + `</clone>`
}

func servedClone(id, agent string) string {
	return strings.Replace(cloneXML(id, agent), "<primitive", `<meta_attributes id="`+id+`-m"><nvpair id="`+id+`-q" name="without-quorum" value="serve"/></meta_attributes><primitive`, 1)
}

func withXML(a, b string) string {
	return fmt.Sprintf(`<rsc_colocation id="%[1]s-%[2]s" rsc="%[1]s" with-rsc="%[2]s" score="INFINITY"/>`, a, b)
}

func servingRules(t *testing.T, resources, constraints string, requires map[string][]string) *Rules {
	t.Helper()
	root, err := cib.Parse([]byte(`<cib><configuration><crm_config/><nodes><node id="2" uname="n2"/><node id="1" uname="n1"/><node id="3" uname="n3"/></nodes><resources>`+
		resources+`</resources><constraints>`+constraints+`</constraints></configuration><status/></cib>`), "test")
	if err != nil {
		t.Fatal(err)
	}
	r, err := Read(root, "n1", requires, time.Unix(1000, 0))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestWhatIsServed(t *testing.T) {
	vip, gw, db := servedAddress("vip", 1, "serve"), servedAddress("gw", 2, "stop"), agentXML("db", "mysql")
	for name, c := range map[string]struct {
		resources, constraints string
		requires               map[string][]string
		served, refused        string
	}{
		"alone":                 {resources: vip + gw + db + cloneXML("web", "nginx"), served: "vip"},
		"with a route":          {resources: `<group id="g">` + vip + agentXML("route", "Route") + `</group>`, served: "g"},
		"clones":                {resources: vip + servedClone("web", "nginx") + cloneXML("ping", "ping") + db, constraints: withXML("vip", "webs") + withXML("db", "webs"), served: "pings vip webs"},
		"an address follows":    {resources: vip + gw, constraints: withXML("gw", "vip"), served: "vip"},
		"needs an address":      {resources: vip + gw, constraints: withXML("vip", "gw"), refused: "needs the address gw"},
		"a service in a group":  {resources: `<group id="g">` + vip + db + `</group>`, refused: "service db"},
		"a service follows":     {resources: vip + db, constraints: withXML("db", "vip"), refused: "service db"},
		"a service is after it": {resources: vip + db, requires: map[string][]string{"db": {"vip"}}, refused: "service db"},
		"indirectly":            {resources: vip + gw + db, constraints: withXML("gw", "vip") + withXML("db", "gw"), refused: "service db"},
		"follows a service":     {resources: vip + db, constraints: withXML("vip", "db"), refused: "service db"},
		"a cluster file system": {resources: vip + servedClone("web", "nginx") + servedClone("fs", "Filesystem"), constraints: withXML("vip", "webs") + withXML("webs", "fss"), refused: "service"},
		"an unknown clone":      {resources: vip + cloneXML("web", "nginx"), constraints: withXML("vip", "webs"), refused: "service web"},
		"a clone first":         {resources: gw + servedClone("web", "nginx"), constraints: withXML("gw", "webs")},
		"a director":            {resources: vip + cloneXML("lvs", "ldirectord"), constraints: withXML("vip", "lvss"), served: "lvss vip"},
		"in a clone":            {resources: `<clone id="c">` + vip + `</clone>`, refused: "in a clone"},
	} {
		r := servingRules(t, c.resources, c.constraints, c.requires)
		if got := strings.Join(slices.Sorted(maps.Keys(r.Served)), " "); got != c.served || (len(r.Refusals) > 0) != (c.refused != "") || !strings.Contains(fmt.Sprint(r.Refusals), c.refused) {
			t.Errorf("%s: served %q, refused %v", name, got, r.Refusals)
		}
		if r.Resources["db"].Serves || !slices.Equal(r.Nodes, []string{"n1", "n2", "n3"}) {
			t.Errorf("%s: db %+v, order %v", name, r.Resources["db"], r.Nodes)
		}
	}
}

// A served address delays no takeover, stays only while its daemon works, and never costs a reset.
func TestServedAddressAndGuard(t *testing.T) {
	r := servingRules(t, servedAddress("vip", 1, "serve"), "", nil)
	r.Policy = "ignore"
	var s Situation
	s.Timing.StopBound = time.Second
	terms := r.Want(s, func() []string { return []string{"vip"} })
	plan, op := r.Plan(s, terms), lrmcore.Op{Resource: "vip", Class: "ocf", Provider: "quorate", Type: "IPaddr2", Params: map[string]string{"ip": "192.0.2.1"}}
	ended := time.Unix(1000, 0)
	if stays, leaves := plan.StopPlan(Occasion{LeaseEnd: ended}).Rule(&op, false), plan.StopPlan(Occasion{LeaseEnd: ended, Leave: ended}).Rule(&op, false); terms.Longest() != 0 || !stays.Keep || leaves.Keep {
		t.Errorf("hold %v; without a lease %+v; without a daemon %+v", terms.Longest(), stays, leaves)
	}
	for silence, hung := range map[time.Duration]bool{time.Second: false, 4 * time.Second: true} {
		v := new(Watch).Look(plan, Sight{Now: int64(time.Hour), LeaseEnd: 1, Pulse: int64(time.Hour - silence), Held: []lrmcore.Leftover{{Op: op, Active: true}}})
		if v.Hung != hung || len(v.Reset)+len(v.Withdraw) > 0 || v.PetUntil != Never {
			t.Errorf("after %v of silence: %+v", silence, v)
		}
	}
	if s.Maintenance = true; r.Want(s, func() []string { return []string{"vip"} }).Holds["vip"] != Kept {
		t.Error("in maintenance it would be taken over")
	}
}

func TestEndOfServingWaitsForALease(t *testing.T) {
	group := func(meta string) *Rules {
		return servingRules(t, `<group id="g">`+servedAddress("vip", 1, meta)+agentXML("route", "Route")+`</group>`, "", nil)
	}
	var s Situation
	s.Timing.StopBound = time.Second
	sight := Sight{Now: int64(time.Hour), LeaseEnd: 1, Pulse: int64(time.Hour), Held: []lrmcore.Leftover{{Op: lrmcore.Op{Resource: "route", Class: "ocf", Provider: "quorate", Type: "Route"}, Active: true}}}
	r := group("stop")
	if v := new(Watch).Look(r.Plan(s, Terms{}), sight); len(v.Reset) == 0 {
		t.Fatalf("an overdue route costs no reset: %+v", v)
	}
	if !r.KeepServing(group("serve")) {
		t.Error("nothing is kept")
	}
	if v := new(Watch).Look(r.Plan(s, Terms{}), sight); len(v.Reset)+len(v.Kill) > 0 {
		t.Errorf("verdict %+v", v)
	}
}

func TestCapacitiesMakeAddressesCompete(t *testing.T) {
	for strategy, want := range map[string]bool{"default": false, "balanced": true} {
		root, err := cib.Parse([]byte(`<cib><configuration><crm_config><cluster_property_set id="o"><nvpair id="s" name="placement-strategy" value="`+strategy+`"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/></nodes><resources>`+servedAddress("vip", 1, "serve")+`</resources><constraints/></configuration><status/></cib>`), "test")
		if err != nil {
			t.Fatal(err)
		}
		if r, err := Read(root, "n1", nil, time.Unix(1000, 0)); err != nil || r.Compete != want {
			t.Errorf("placement-strategy=%s: %+v, %v", strategy, r, err)
		}
	}
}

func TestUnmanagedServedAddressIsNotGuaranteed(t *testing.T) {
	unmanaged := strings.Replace(servedAddress("vip", 1, Serve), "</meta_attributes>", `<nvpair id="u" name="is-managed" value="false"/></meta_attributes>`, 1)
	r := servingRules(t, unmanaged+servedAddress("plain", 2, "stop"), "", nil)
	if len(r.Fronts) != 0 || !slices.Equal(r.Exempt, []string{"vip"}) {
		t.Errorf("fronts %v, exempt %v", r.Fronts, r.Exempt)
	}
	for id, want := range map[string]bool{"vip": true, "plain": false} {
		if said := strings.Join(r.Explain(r.Plan(Situation{}, Terms{}), Situation{}, id, false), "\n"); strings.Contains(said, Serve+" asks") != want {
			t.Errorf("%s: %s", id, said)
		}
	}
}
