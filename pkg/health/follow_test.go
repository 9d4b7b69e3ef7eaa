package health

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health/loss"
)

func TestFollowing(t *testing.T) {
	const (
		monitor = `<operations><op id="m" name="monitor" interval="1s"/></operations>`
		tracker = `<clone id="leads"><primitive id="lead" class="ocf" provider="quorate" type="Track">` + monitor + `
<instance_attributes id="i"><nvpair id="i1" name="name" value="lead"/></instance_attributes>
<meta_attributes id="t"><nvpair id="t1" name="check.text" value="http:/primary"/><nvpair id="t2" name="check.follow" value="true"/></meta_attributes></primitive></clone>`
		rules = `<rsc_location id="l" rsc="vip"><rule id="r" score="-INFINITY"><expression id="e" attribute="lead" operation="ne" value="ok"/></rule></rsc_location>
<rsc_colocation id="w" rsc="app" with-rsc="vip" score="INFINITY"/>`
	)
	standby := func(id string) string { return set("instance_attributes", id, "standby", "on") }
	for name, c := range map[string]struct {
		attributes string
		inNode     map[string]string
		state      finding.Level
		has        *finding.Kind
		goes       string
	}{
		"one leader":   {attributes: "a:lead=failed b:lead=ok c:lead=failed", state: finding.Healthy, goes: "the next leader"},
		"two leaders":  {attributes: "a:lead=failed b:lead=ok c:lead=ok", state: finding.Degraded, has: finding.SeveralLeaders, goes: "the next leader"},
		"no leader":    {attributes: "a:lead=failed b:lead=failed c:lead=failed", state: finding.Down, has: finding.ResourceDown},
		"no successor": {attributes: "b:lead=ok", inNode: map[string]string{"a": standby("x"), "c": standby("y")}, state: finding.Degraded, has: finding.NoFailover, goes: "nowhere"},
	} {
		in := scene{options: set("cluster_property_set", "q", "sticky-resources", "true"), resources: tracker + primitive("vip") + primitive("app"),
			constraints: rules, attributes: c.attributes, inNode: c.inNode}.input(t)
		if a, err := loss.OnlyUnfit(loss.Input{Root: in.Root, Now: in.Now}); err != nil || len(a.Unfit) > 0 {
			t.Errorf("%s: events and alerts get %+v, %v", name, a, err)
		}
		r, err := Assess(in)
		if err != nil {
			t.Fatal(err)
		}
		found := func(k *finding.Kind) bool {
			return slices.ContainsFunc(r.Findings, func(f finding.Finding) bool { return f.Is(k) })
		}
		goes := r.Resources[len(r.Resources)-1].Failover.Summary()
		if r.State != c.state || c.has != nil && !found(c.has) || found(finding.Unfit) || !strings.HasPrefix(goes, c.goes) {
			t.Errorf("%s: %s, app would go to %q: %+v", name, r.State, goes, r.Findings)
		}
		in.Local.Peers = []ccm.PeerStatus{{Name: "b", Status: "active", Late: true}}
		if r, err = Assess(in); err != nil || found(finding.SeveralLeaders) {
			t.Errorf("%s: the last result of a silent node counts: %v", name, err)
		}
	}
}
