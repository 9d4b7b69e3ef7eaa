package pengine

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// databaseOnClone returns the graph for a primary db on a, with its address, over the clone c.
func databaseOnClone(t *testing.T, edits ...string) *Graph {
	t.Helper()
	op := func(id, operation string) string {
		return `<lrm_resource id="` + id + `" class="ocf" provider="test" type="` + id + `"><lrm_rsc_op id="` + id + `_last_0" operation="` + operation +
			`" call-id="7" rc-code="0" op-status="0" interval="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" transition-key="1:1:0:x"/></lrm_resource>`
	}
	var nodes, status string
	for _, n := range [][4]string{{"a", "1001", "promote", "start"}, {"b", "-1000", "start", "stop"}, {"c", "1000", "start", "stop"}} {
		nodes += strings.NewReplacer("@", n[0], "$", n[1]).Replace(`<node id="@" uname="@"><instance_attributes id="@"><nvpair id="@s" name="standby" value="off"/><nvpair id="@m" name="master-db" value="$"/></instance_attributes></node>`)
		status += `<node_state id="` + n[0] + `" uname="` + n[0] + `" in_ccm="true" crmd="online" join="member" expected="member"><lrm><lrm_resources>` +
			op("w", "start") + op("db", n[2]) + op("ip", n[3]) + `</lrm_resources></lrm></node_state>`
	}
	root, err := cib.Parse([]byte(strings.NewReplacer(edits...).Replace(`<cib crm_feature_set="3.16.1" have-quorum="1" dc-uuid="a"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config><nodes>`+nodes+`</nodes>
<resources><clone id="c"><primitive id="w" class="ocf" provider="test" type="w"/></clone>
<clone id="d"><meta_attributes id="m"><nvpair id="m1" name="promotable" value="true"/><nvpair id="m2" name="interleave" value="true"/></meta_attributes><primitive id="db" class="ocf" provider="test" type="db"/></clone>
<primitive id="ip" class="ocf" provider="test" type="ip"/></resources><constraints>
<rsc_colocation id="with" rsc="d" rsc-role="Promoted" with-rsc="c" score="INFINITY"/><rsc_order id="after" first="c" then="d"/>
<rsc_colocation id="ip-with" rsc="ip" with-rsc="d" with-rsc-role="Promoted" score="INFINITY"/><rsc_order id="ip-after" first="d" first-action="promote" then="ip" then-action="start"/>
</constraints></configuration><status>`+status+`</status></cib>`)), t.Name())
	if err != nil {
		t.Fatal(err)
	}
	res, err := Schedule(root, time.Unix(1100, 0), Options{LocalOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	return res.Graph
}

func TestPrimaryRestartsInFullWithItsStorage(t *testing.T) {
	g := databaseOnClone(t, `type="w"/></clone>`, `type="w"><instance_attributes id="p"><nvpair id="x" name="x" value="2"/></instance_attributes></primitive></clone>`)
	for _, order := range [][2]string{{"ip stop a", "db demote a"}, {"db stop a", "w stop a"}, {"w start a", "db promote a"}, {"db promote a", "ip start a"}} {
		all, early := strings.Join(operations(g, "none"), ", "), strings.Join(operations(g, order[0]), ", ")
		if !strings.Contains(all, order[1]) || strings.Contains(early, order[1]) {
			t.Errorf("%s does not follow %s in: %s", order[1], order[0], all)
		}
	}
}

func TestStorageLeavesPromotionScoresAlone(t *testing.T) {
	standby := []string{`id="as" name="standby" value="off"`, `id="as" name="standby" value="on"`}
	for _, c := range []struct {
		name, promotes string
		edits          []string
	}{
		{"the best standby", "db promote c", standby},
		{"only one with a negative score", "", append([]string{`value="1000"`, `value="-1"`}, standby...)},
		{"the best one lacks the storage", "db promote b", append([]string{`value="-1000"`, `value="5"`, `<rsc_order id="after" first="c" then="d"/>`, `<rsc_location id="l" rsc="c" node="c" score="-INFINITY"/>`}, standby...)},
		{"the storage prefers another node", "", []string{`<constraints>`, `<constraints><rsc_location id="l" rsc="c" node="c" score="5000"/>`}},
	} {
		got := ""
		for _, op := range operations(databaseOnClone(t, c.edits...), "none") {
			if strings.Contains(op, "promote") {
				got += op
			}
		}
		if got != c.promotes {
			t.Errorf("%s: %q, want %q", c.name, got, c.promotes)
		}
	}
}

func TestProbeOverrulesAnOlderResultForThePromotedRole(t *testing.T) {
	g := databaseOnClone(t, `<lrm_rsc_op id="db_last_0" operation="promote" call-id="7"`,
		`<lrm_rsc_op id="db_monitor_2000" operation_key="db_monitor_2000" operation="monitor" call-id="5" rc-code="8" op-status="0" interval="2000" transition-key="1:1:8:x"/>`+
			`<lrm_rsc_op id="db_last_0" operation="monitor" call-id="7"`)
	if got := strings.Join(operations(g, "none"), ", "); !strings.Contains(got, "db promote a") {
		t.Errorf("no promotion in: %s", got)
	}
}
