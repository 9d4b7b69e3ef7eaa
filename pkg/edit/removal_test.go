package edit

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/agentmeta"
)

func TestRemovalSaysThatLaterMembersStopOnlyMeanwhile(t *testing.T) {
	var members, history strings.Builder
	for _, id := range []string{"first", "second"} {
		fmt.Fprintf(&members, `<primitive id="%s" class="ocf" provider="quorate" type="Dummy"/>`, id)
		fmt.Fprintf(&history, `<lrm_resource id="%s" class="ocf" provider="quorate" type="Dummy">
<lrm_rsc_op id="%[1]s_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:u"/></lrm_resource>`, id)
	}
	root, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="a"/></nodes><resources><group id="g">`+members.String()+`</group></resources><constraints/></configuration>
<status><node_state id="1" uname="a" in_ccm="true" crmd="online" join="member" expected="member">
<lrm id="1"><lrm_resources>`+history.String()+`</lrm_resources></lrm></node_state></status></cib>`), "test")
	if err != nil {
		t.Fatal(err)
	}
	c, err := StopForRemoval(root, "first")
	if err != nil {
		t.Fatal(err)
	}
	p, err := Propose(t.Context(), c, &agentmeta.Catalog{OCFRoot: t.TempDir()}, false)
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(c.Objections, []string{"second would be stopped until first is removed"}) {
		t.Errorf("objections: %q; steps: %+v", c.Objections, p.Steps)
	}
}
