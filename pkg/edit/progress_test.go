package edit

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

func TestStandbyConcernsWhatIsAlreadyStopping(t *testing.T) {
	root, err := cib.Parse([]byte(`<cib have-quorum="1" validate-with="pacemaker-3.9"><configuration><crm_config/><nodes><node id="1" uname="a"/></nodes>
<resources><primitive id="db" class="lsb" type="db"><meta_attributes id="m"><nvpair id="r" name="target-role" value="Stopped"/></meta_attributes></primitive></resources>
<constraints/></configuration><status><node_state id="1" uname="a" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>
<lrm_resource id="db" class="lsb" type="db"><lrm_rsc_op id="db_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:x"/></lrm_resource>
</lrm_resources></lrm></node_state></status></cib>`), "cib")
	if err != nil {
		t.Fatal(err)
	}
	before, err := pengine.Deferred(root, time.Now(), pengine.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for mode, want := range map[Action]bool{Standby: true, Online: false} {
		p := &Proposal{Change: &Change{Live: root, Want: root}}
		if err := p.nodeMode("a", mode); err != nil || p.Concerned(before)["db"] != want {
			t.Errorf("%s: %v, %v", mode, p.Concerned(before), err)
		}
	}
}

func TestAWaitIsNotNamedAfterANotification(t *testing.T) {
	root, err := cib.Parse([]byte(`<cib have-quorum="1" validate-with="pacemaker-3.9"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config><nodes><node id="1" uname="a"/></nodes>
<resources><clone id="c"><meta_attributes id="m"><nvpair id="r" name="target-role" value="Stopped"/><nvpair id="n" name="notify" value="true"/></meta_attributes>
<primitive id="db" class="ocf" provider="heartbeat" type="redis"/></clone></resources>
<constraints/></configuration><status><node_state id="1" uname="a" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>
<lrm_resource id="db" class="ocf" provider="heartbeat" type="redis"><lrm_rsc_op id="db_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:x"/></lrm_resource>
</lrm_resources></lrm></node_state></status></cib>`), "cib")
	if err != nil {
		t.Fatal(err)
	}
	res, err := pengine.Schedule(root, time.Now(), pengine.Options{})
	if err != nil {
		t.Fatal(err)
	}
	want := []Operation{{"stop", "db", "a"}, {"notify", "db", "a"}}
	if got := Outstanding(res, map[string]bool{"db": true}); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
