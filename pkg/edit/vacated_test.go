package edit

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

func TestStandbyConcernsAnIncomingMigration(t *testing.T) {
	const (
		member  = `in_ccm="true" crmd="online" join="member" expected="member"`
		pending = `<transient_attributes id="2"><instance_attributes id="t"><nvpair id="i" name="#incoming-vm" value="ocf:test:vm"/></instance_attributes></transient_attributes>`
	)
	for _, tc := range []struct {
		name, shown, node string
		occupied          bool
	}{
		{"target", pending, "b", true},
		{"target, before the status shows it", "", "b", false},
		{"bystander", pending, "c", false},
	} {
		root, err := cib.Parse([]byte(`<cib have-quorum="1" validate-with="pacemaker-3.9"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="a"/><node id="2" uname="b"/><node id="3" uname="c"/></nodes>
<resources><primitive id="vm" class="ocf" provider="test" type="vm"><meta_attributes id="m"><nvpair id="r" name="allow-migrate" value="true"/></meta_attributes></primitive></resources>
<constraints><rsc_location id="l" rsc="vm" node="b" score="INFINITY"/></constraints></configuration>
<status><node_state id="1" uname="a" `+member+`><lrm id="1"><lrm_resources><lrm_resource id="vm" class="ocf" provider="test" type="vm">
<lrm_rsc_op id="vm_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:x"/>
</lrm_resource></lrm_resources></lrm></node_state><node_state id="2" uname="b" `+member+`>`+tc.shown+`</node_state><node_state id="3" uname="c" `+member+`/></status></cib>`), "cib")
		if err != nil {
			t.Fatal(err)
		}
		before, err := pengine.Deferred(root, time.Now(), pengine.Options{LocalOnly: true})
		if err != nil {
			t.Fatal(err)
		}
		p := &Proposal{Change: &Change{Live: root, Want: root}}
		if err := p.nodeMode(tc.node, Standby); err != nil {
			t.Fatal(err)
		}
		if occupied := p.Concerned(before)["vm"]; occupied != tc.occupied {
			t.Errorf("%s: occupied %v", tc.name, occupied)
		}
	}
}
