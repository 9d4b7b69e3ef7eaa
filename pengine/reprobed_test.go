package pengine_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

func TestProbeOfARunningResourceRestartsNothing(t *testing.T) {
	entry := func(id, name string, call, rc, wanted int, params map[string]string) string {
		return fmt.Sprintf(`<lrm_rsc_op id="a_%s_0" operation="%s" call-id="%d" rc-code="%d" transition-key="1:1:%d:x" op-digest="%s"
 op-status="0" interval="0" last-rc-change="5" crm-debug-origin="quorate" migrate_source="n1" migrate_target="n2"/>`, id, name, call, rc, wanted, pengine.OpDigest(params, false))
	}
	const agent = `id="a" class="ocf" provider="test" type="A"`
	state := func(node, ops string) string {
		return `<node_state id="` + node + `" uname="` + node + `" in_ccm="true" crmd="online" join="member" expected="member"><lrm><lrm_resources><lrm_resource ` + agent + `>` + ops + `</lrm_resource></lrm_resources></lrm></node_state>`
	}
	stopped := entry("last", "stop", 3, 0, 0, nil)
	migrated := entry("migrate_to", "migrate_to", 2, 0, 0, nil) + stopped
	for name, c := range map[string]struct {
		n1, n2 string
		stops  bool
	}{
		"after a migration":             {migrated, entry("last", "monitor", 1, 0, 7, nil), false},
		"after a refresh during one":    {entry("migrate_to", "migrate_to", 2, 0, 0, nil) + entry("last", "monitor", 3, 7, 7, nil), strings.Replace(entry("last", "start", 1, 0, 0, map[string]string{"trace": "1"}), `change="5"`, `change="6"`, 1), false},
		"with a parameter of its start": {stopped, entry("last", "monitor", 1, 0, 7, map[string]string{"trace": "1"}), false},
		"with an outdated one":          {stopped, entry("last", "monitor", 1, 0, 7, map[string]string{"trace": "2"}), true},
	} {
		root, err := cib.Parse([]byte(`<cib have-quorum="1"><configuration><crm_config><cluster_property_set id="p"><nvpair id="f" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="n1" uname="n1"/><node id="n2" uname="n2"/></nodes><resources><primitive `+agent+`>
<operations><op id="s" name="start" interval="0"><instance_attributes id="i"><nvpair id="t" name="trace" value="1"/></instance_attributes></op></operations></primitive></resources>
<constraints><rsc_location id="l" rsc="a" node="n2" score="1"/></constraints></configuration><status>`+state("n1", c.n1)+state("n2", c.n2)+`</status></cib>`), name)
		if err != nil {
			t.Fatal(err)
		}
		res, err := pengine.Schedule(root, time.Unix(9, 0), pengine.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if stops := slices.ContainsFunc(res.Graph.Actions, func(a *pengine.GraphAction) bool { return a.Operation == "stop" }); stops != c.stops {
			t.Errorf("%s: it is stopped: %v", name, stops)
		}
	}
}

func TestFailureInMaintenanceRestartsNoDependant(t *testing.T) {
	root, err := cib.Parse([]byte(`<cib have-quorum="1"><configuration><crm_config><cluster_property_set id="p"><nvpair id="f" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="n1" uname="n1"/></nodes><resources><group id="g">
<primitive id="a" class="ocf" provider="t" type="W"><meta_attributes id="m"><nvpair id="mm" name="maintenance" value="true"/></meta_attributes></primitive>
<primitive id="b" class="ocf" provider="t" type="W"/></group></resources><constraints/></configuration>
<status><node_state id="n1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm><lrm_resources>
<lrm_resource id="a" class="ocf" provider="t" type="W"><lrm_rsc_op id="a_last_failure_0" operation="monitor" call-id="1" rc-code="1" transition-key="1:1:7:x" crm-debug-origin="quorate" op-status="0" interval="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
<lrm_resource id="b" class="ocf" provider="t" type="W"><lrm_rsc_op id="b_last_0" operation="start" call-id="2" rc-code="0" transition-key="1:1:0:x" crm-debug-origin="quorate" op-status="0" interval="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource></lrm_resources></lrm></node_state></status></cib>`), "group")
	if err != nil {
		t.Fatal(err)
	}
	res, err := pengine.Schedule(root, time.Unix(9, 0), pengine.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if slices.ContainsFunc(res.Graph.Actions, func(a *pengine.GraphAction) bool { return a.Key == "b_stop_0" }) {
		t.Error("b is stopped")
	}
}
