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

// shrunkClone has three instances with rising promotion scores, the primary on n3, and the resource app on n1.
func shrunkClone(cloneMax int, member, constraints string) string {
	probed := func(id string, rc int) string {
		return fmt.Sprintf(`<lrm_resource id="%s" class="ocf" provider="test" type="x"><lrm_rsc_op id="%[1]s_last_0" operation="monitor" operation_key="%[1]s_monitor_0"
 transition-key="1:1:%d:11111111-2222-3333-4444-555555555555" call-id="3" rc-code="%[2]d" op-status="0" interval="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>`, id, rc)
	}
	var nodes, status string
	for i, history := range []string{probed("db", 0) + probed("app", 0), probed("db", 0) + probed("app", 7), probed("db", 8) + probed("app", 7)} {
		nodes += fmt.Sprintf(`<node id="%d" uname="n%[1]d"><instance_attributes id="a%[1]d"><nvpair id="s%[1]d" name="master-db" value="%[1]d000"/></instance_attributes></node>`, i+1)
		status += fmt.Sprintf(`<node_state id="%d" uname="n%[1]d" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="%[1]d"><lrm_resources>%s</lrm_resources></lrm></node_state>`, i+1, history)
	}
	return fmt.Sprintf(`<cib have-quorum="1" dc-uuid="1"><configuration><crm_config><cluster_property_set id="o"><nvpair id="os" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes>%s</nodes><resources><clone id="c"><meta_attributes id="m"><nvpair id="mp" name="promotable" value="true"/><nvpair id="mm" name="clone-max" value="%d"/></meta_attributes>%s</clone>
<primitive id="app" class="ocf" provider="test" type="x"/></resources><constraints>%s</constraints>
<rsc_defaults><meta_attributes id="d"><nvpair id="ds" name="resource-stickiness" value="100"/></meta_attributes></rsc_defaults></configuration><status>%s</status></cib>`, nodes, cloneMax, member, constraints, status)
}

func TestLowerCloneMaxStopsTheLeastNeeded(t *testing.T) {
	const db = `<primitive id="db" class="ocf" provider="test" type="x"/>`
	for _, c := range []struct {
		cloneMax                  int
		member, constraints, want string
	}{
		{2, db, "", "stop n1"},
		{1, db, "", "stop n1, stop n2"},
		{2, `<group id="g">` + db + `</group>`, "", "stop n1"},
		{2, db, `<rsc_location id="l" rsc="c" node="n2" score="-INFINITY"/>`, "stop n2"},
		{2, db, `<rsc_colocation id="w" rsc="app" with-rsc="c" score="INFINITY"/>`, "stop n2"},
	} {
		root, err := cib.ParseText(shrunkClone(c.cloneMax, c.member, c.constraints), "test")
		if err != nil {
			t.Fatal(err)
		}
		res, err := pengine.Schedule(root, time.Time{}, pengine.Options{LocalOnly: true})
		if err != nil {
			t.Fatal(err)
		}
		var actions []string
		for _, a := range res.Graph.Actions {
			if a.Primitive != nil {
				actions = append(actions, a.Operation+" "+a.Node)
			}
		}
		if slices.Sort(actions); strings.Join(actions, ", ") != c.want {
			t.Errorf("%+v: %q", c, actions)
		}
	}
}
