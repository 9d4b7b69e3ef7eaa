package pengine_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// TestLocalOnly: an executor without Pacemaker Remote and bundles leaves both
// alone, says so by id, and still manages everything else.
func TestLocalOnly(t *testing.T) {
	root, err := cib.Parse([]byte(`<cib have-quorum="1" dc-uuid="1"><configuration><crm_config><cluster_property_set id="o">`+
		`<nvpair id="os" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>`+
		`<nodes><node id="1" uname="n1"/><node id="r1" uname="r1" type="remote"/></nodes><resources>`+
		`<primitive id="x" class="ocf" provider="pacemaker" type="Dummy"/><primitive id="r1" class="ocf" provider="pacemaker" type="remote"/>`+
		`<primitive id="vm" class="ocf" provider="heartbeat" type="VirtualDomain"><meta_attributes id="m"><nvpair id="mn" name="remote-node" value="g1"/></meta_attributes></primitive>`+
		`<bundle id="web"><docker image="i"/><network ip-range-start="10.0.0.1"/><primitive id="w" class="ocf" provider="pacemaker" type="Dummy"/></bundle>`+
		`</resources><constraints/></configuration><status>`+
		`<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>`+
		`<lrm_resource id="web-docker-0" class="ocf" provider="heartbeat" type="docker"><lrm_rsc_op id="web-docker-0_last_0" operation="start" `+
		`transition-key="1:1:0:11111111-2222-3333-4444-555555555555" call-id="1" rc-code="0" op-status="0" interval="0"/></lrm_resource>`+
		`</lrm_resources></lrm></node_state></status></cib>`), "local")
	if err != nil {
		t.Fatal(err)
	}
	res, err := pengine.Schedule(root, time.Unix(1718452800, 0), pengine.Options{LocalOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	started := map[string]bool{}
	for _, a := range res.Graph.Actions {
		switch {
		case a.Primitive == nil:
		case a.Operation == "start":
			started[a.Primitive.ID] = true
		case a.Operation == "stop", a.Primitive.ID == "r1", strings.HasPrefix(a.Primitive.ID, "web"):
			t.Errorf("%s is planned", a.Key)
		}
	}
	if !started["x"] || !started["vm"] || len(started) != 2 {
		t.Errorf("started: %v, want x and vm", started)
	}
	for _, id := range []string{"web", "w", "r1", "vm", "g1"} {
		if res.Refused[id] == "" {
			t.Errorf("nothing is said of %s", id)
		}
	}
	all := strings.Join(res.Warnings, "\n")
	for _, want := range []string{"bundle web is left as it is", "resource r1 connects to a remote node", "resource vm contains the guest node g1", "node r1 is a remote node"} {
		if !strings.Contains(all, want) {
			t.Errorf("no warning %q in:\n%s", want, all)
		}
	}
}

// A demotion takes its on-fail from the monitor of the promoted role.
func TestFailedDemotionIsNotIgnored(t *testing.T) {
	root, err := cib.Parse([]byte(`<cib have-quorum="1" dc-uuid="1"><configuration><crm_config><cluster_property_set id="o">`+
		`<nvpair id="os" name="stonith-enabled" value="false"/></cluster_property_set></crm_config><nodes><node id="1" uname="n1"/></nodes><resources>`+
		`<clone id="c"><meta_attributes id="m"><nvpair id="mp" name="promotable" value="true"/></meta_attributes><primitive id="db" class="ocf" provider="test" type="db">`+
		`<operations><op id="op" name="monitor" role="Promoted" interval="5s" on-fail="ignore"/></operations></primitive></clone></resources><constraints/></configuration><status>`+
		`<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>`+
		`<lrm_resource id="db" class="ocf" provider="test" type="db"><lrm_rsc_op id="db_last_failure_0" operation="demote" operation_key="db_demote_0" `+
		`transition-key="1:1:0:11111111-2222-3333-4444-555555555555" call-id="3" rc-code="1" op-status="2" interval="0"/></lrm_resource>`+
		`</lrm_resources></lrm></node_state></status></cib>`), "local")
	if err != nil {
		t.Fatal(err)
	}
	for _, cluster := range []bool{true, false} {
		res, err := pengine.Schedule(root, time.Unix(1718452800, 0), pengine.Options{LocalOnly: cluster})
		if err != nil {
			t.Fatal(err)
		}
		if stops := slices.ContainsFunc(res.Graph.Actions, func(a *pengine.GraphAction) bool { return a.Key == "db_stop_0" }); stops != cluster {
			t.Errorf("in a cluster %v: the instance is stopped: %v", cluster, stops)
		}
	}
}

func TestRemoteConnectionIsNotBlamedOnMaintenance(t *testing.T) {
	root, err := cib.ParseText(`<cib have-quorum="1"><configuration><crm_config><cluster_property_set id="o"><nvpair id="s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes/><resources><primitive id="far" class="ocf" provider="pacemaker" type="remote"/></resources><constraints/></configuration><status/></cib>`, "test")
	if err != nil {
		t.Fatal(err)
	}
	res, err := pengine.Schedule(root, time.Time{}, pengine.Options{LocalOnly: true, Explain: true})
	if err != nil {
		t.Fatal(err)
	}
	if got := res.Why("far").Sentence; !strings.Contains(got, "Pacemaker Remote") {
		t.Error(got)
	}
}
