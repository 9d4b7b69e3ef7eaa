package pengine_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

func TestDependantOfAReplicaDoesNotDrawThePromotion(t *testing.T) {
	nodes, states := "", ""
	for i := 1; i <= 3; i++ {
		nodes += fmt.Sprintf(`<node id="%d" uname="n%[1]d"><instance_attributes id="a%[1]d"><nvpair id="s%[1]d" name="master-db" value="%d"/></instance_attributes></node>`, i, 10-i)
		states += fmt.Sprintf(`<node_state id="%d" uname="n%[1]d" in_ccm="true" crmd="online" join="member" expected="member"/>`, i)
	}
	root, err := cib.Parse([]byte(`<cib have-quorum="1"><configuration><crm_config><cluster_property_set id="p"><nvpair id="f" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes>`+nodes+`</nodes><resources><primitive id="reader" class="ocf" provider="t" type="W"/>
<clone id="c"><meta_attributes id="m"><nvpair id="mp" name="promotable" value="true"/></meta_attributes><primitive id="db" class="ocf" provider="t" type="W"/></clone></resources>
<constraints><rsc_colocation id="w" rsc="reader" with-rsc="c" with-rsc-role="Unpromoted" score="INFINITY"/><rsc_location id="l" rsc="reader" node="n3" score="100"/></constraints>
</configuration><status>`+states+`</status></cib>`), t.Name())
	if err != nil {
		t.Fatal(err)
	}
	res, err := pengine.Schedule(root, time.Unix(9, 0), pengine.Options{LocalOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	on := map[string]string{}
	for _, a := range res.Graph.Actions {
		on[a.Key] = a.Node
	}
	if primary := on["db_promote_0"] + on["db:0_promote_0"]; primary != "n1" || on["reader_start_0"] != "n3" {
		t.Error(on)
	}
}
