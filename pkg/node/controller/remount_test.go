package controller

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

func TestDependantOfARenamedMountIsStopped(t *testing.T) {
	none := pengine.OpDigest(nil, false)
	history := func(id, agent, operation, digest string) string {
		return fmt.Sprintf(`<lrm_resource id="%s" class="ocf" provider="heartbeat" type="%s"><lrm_rsc_op id="%[1]s_last_0" operation_key="%[1]s_%[3]s_0" operation="%[3]s" interval="0"
call-id="5" rc-code="0" op-status="0" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x" op-digest="%[4]s"/></lrm_resource>`, id, agent, operation, digest)
	}
	for _, c := range []struct {
		name, operation, formerDigest string
		stops                         bool
	}{
		{"renamed", "monitor", none, true},
		{"another file system was removed", "monitor", "other", false},
		{"mounted under its new name", "start", none, false},
	} {
		root, err := cib.ParseText(`<cib have-quorum="1" dc-uuid="1"><configuration><crm_config><cluster_property_set id="o"><nvpair id="f" name="stonith-enabled" value="false"/>
</cluster_property_set></crm_config><nodes><node id="1" uname="n1"/></nodes><resources><group id="g"><primitive id="disk" class="ocf" provider="heartbeat" type="Filesystem"/>
<primitive id="db" class="ocf" provider="heartbeat" type="Dummy"/></group></resources><constraints/></configuration>
<status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>`+
			history("fs", "Filesystem", "start", c.formerDigest)+history("disk", "Filesystem", c.operation, none)+history("db", "Dummy", "start", none)+
			`</lrm_resources></lrm></node_state></status></cib>`, "test")
		if err != nil {
			t.Fatal(err)
		}
		m := &Machine{config: root, rules: &exclusion.Rules{Resources: map[string]exclusion.Rule{"disk": {}, "db": {}}}}
		_, d, err := Schedule{At: time.Unix(1000, 0), Root: m.restartRenamedMounts(root)}.Run()
		if err != nil {
			t.Fatal(err)
		}
		if got := slices.ContainsFunc(d.Graph.Actions, func(a *pengine.GraphAction) bool { return a.Key == "db_stop_0" }); got != c.stops {
			t.Errorf("%s: db is stopped: %v", c.name, got)
		}
	}
}
