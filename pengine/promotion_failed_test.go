package pengine

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// The promotion of w has failed on the preferred node b, and a is the primary again.
const failedSwitchover = `<cib crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/><nvpair id="o2" name="start-failure-is-fatal" value="yes"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes>
<resources><clone id="c"><meta_attributes id="m"><nvpair id="m1" name="promotable" value="true"/><nvpair id="m2" name="failure-timeout" value="1h"/></meta_attributes>
<primitive id="w" class="ocf" provider="test" type="w"/></clone></resources>
<constraints><rsc_location id="l" rsc="c" role="Promoted" node="b" score="INFINITY"/></constraints></configuration><status>
<node_state id="1" uname="a" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="1"><instance_attributes id="a"><nvpair id="a1" name="master-w" value="30"/></instance_attributes></transient_attributes>
<lrm id="1"><lrm_resources><lrm_resource id="w" class="ocf" provider="test" type="w">
<lrm_rsc_op id="w_last_0" operation="promote" call-id="7" rc-code="0" op-status="0" interval="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" transition-key="1:1:0:x"/></lrm_resource></lrm_resources></lrm></node_state>
<node_state id="2" uname="b" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="2"><instance_attributes id="b"><nvpair id="b1" name="master-w" value="20"/><nvpair id="b4" name="gateways" value="2"/>
<nvpair id="b2" name="fail-count-w#promote_0" value="1"/><nvpair id="b3" name="last-failure-w#promote_0" value="1000"/></instance_attributes></transient_attributes>
<lrm id="2"><lrm_resources><lrm_resource id="w" class="ocf" provider="test" type="w">
<lrm_rsc_op id="w_last_0" operation="start" call-id="7" rc-code="0" op-status="0" interval="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" transition-key="2:1:0:x"/></lrm_resource></lrm_resources></lrm></node_state>
</status></cib>`

func TestFailedPromotionDisplacesNoHealthyPrimary(t *testing.T) {
	const (
		between   = "</resources>\n<constraints>"
		dependant = `<primitive id="ip" class="ocf" provider="test" type="ip"/>` + between +
			`<rsc_colocation id="with" rsc="ip" with-rsc="c" with-rsc-role="Promoted" score="INFINITY"/>`
		rule = `><rule id="r" role="Promoted" score="100"><expression id="e" operation="eq" `
	)
	for _, c := range []struct{ name, old, with, promotes string }{
		{"the failure stands", "", "", ""},
		{"it has expired", `"1h"`, `"1s"`, "b"},
		{"it is another failure", "#promote_0", "#monitor_10000", "b"},
		{"the primary has lost its score", `"30"`, `"-1"`, "b"},
		{"the primary is banned", `node="b" score="`, `node="a" score="-`, "b"},
		{"a dependant can run beside the primary", between, dependant, ""},
		{"a dependant cannot", between, dependant + `<rsc_location id="ban" rsc="ip" node="a" score="-INFINITY"/>`, "b"},
		{"a rule on the name", `role="Promoted" node="b" score="INFINITY"/>`, rule + `attribute="#uname" value="b"/></rule></rsc_location>`, ""},
		{"a rule on an attribute", `role="Promoted" node="b" score="INFINITY"/>`, rule + `attribute="gateways" value="2"/></rule></rsc_location>`, "b"},
		{"there is no primary", `operation="promote"`, `operation="start"`, "b"},
		{"failures are not fatal", `"yes"`, `"no"`, "b"},
	} {
		root, err := cib.Parse([]byte(strings.ReplaceAll(failedSwitchover, c.old, c.with)), c.name)
		if err != nil {
			t.Fatal(err)
		}
		res, err := Schedule(root, time.Unix(1100, 0), Options{LocalOnly: true, Explain: true})
		if err != nil {
			t.Fatal(err)
		}
		promotes := ""
		for _, a := range res.Graph.Actions {
			if a.Operation == "promote" {
				promotes += a.Node
			}
		}
		if why := res.Why("c").Sentence; strings.Contains(why, "resource retry") != (c.promotes == "") {
			t.Errorf("%s: %s", c.name, why)
		}
		if why := res.Why("c").Sentence; strings.Contains(why, "to be promoted on") != (c.promotes != "") {
			t.Errorf("%s: %s", c.name, why)
		}
		if promotes != c.promotes {
			t.Errorf("%s: promotes on %q, want %q", c.name, promotes, c.promotes)
		}
	}
}

func TestRecoveredFailureStopsNoDemotedInstance(t *testing.T) {
	for mark, stops := range map[string]bool{"": true, RecoveredAttribute + `="true"`: false} {
		history := `id="w_last_failure_0" operation="promote" call-id="3" rc-code="1" op-status="0" interval="0" transition-key="3:1:0:x" ` + mark +
			`/><lrm_rsc_op id="w_last_0" operation="demote"`
		root, err := cib.Parse([]byte(strings.ReplaceAll(failedSwitchover, `id="w_last_0" operation="start"`, history)), "cib")
		if err != nil {
			t.Fatal(err)
		}
		res, err := Schedule(root, time.Unix(1100, 0), Options{LocalOnly: true})
		if err != nil {
			t.Fatal(err)
		}
		if got := slices.ContainsFunc(res.Graph.Actions, func(a *GraphAction) bool { return a.Operation == "stop" }); got != stops {
			t.Errorf("%q: stops: %t", mark, got)
		}
	}
}
