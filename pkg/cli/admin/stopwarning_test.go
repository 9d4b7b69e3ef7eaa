package admin

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/health"
)

func TestStopWarnsOfACloneInstanceInMaintenance(t *testing.T) {
	const agent = `id="db" class="ocf" provider="heartbeat" type="Dummy"`
	status := ""
	for _, node := range []string{"a", "b"} {
		status += fmt.Sprintf(`<node_state id=%q uname=%[1]q in_ccm="true" crmd="online" join="member" expected="member"><lrm id=%[1]q><lrm_resources><lrm_resource %s>
<lrm_rsc_op id="db_last_0" operation_key="db_start_0" operation="start" interval="0" call-id="5" rc-code="0" op-status="0" transition-key="1:1:0:x"/></lrm_resource></lrm_resources></lrm></node_state>`, node, agent)
	}
	root, err := cib.ParseText(`<cib have-quorum="1" dc-uuid="a"><configuration><crm_config><cluster_property_set id="o">
<nvpair id="f" name="stonith-enabled" value="false"/></cluster_property_set></crm_config><nodes><node id="a" uname="a"/>
<node id="b" uname="b"><instance_attributes id="i"><nvpair id="m" name="maintenance" value="true"/></instance_attributes></node></nodes>
<resources><clone id="dbs"><primitive `+agent+`/></clone></resources><constraints/></configuration><status>`+status+`</status></cib>`, "test")
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	s := stopper{env: &cli.Env{Stderr: &out}, warned: map[string]bool{}}
	for range 2 {
		s.warnOfUnmanaged(health.Input{Root: root}, []string{"a", "b"})
	}
	if want := "warning: db is unmanaged, and keeps running on b\n"; out.String() != want {
		t.Errorf("%q, want %q", out.String(), want)
	}
}
