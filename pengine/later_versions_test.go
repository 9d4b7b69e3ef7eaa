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

// TestLaterVersions holds what Pacemaker 2.1.6 to 3.0.2 added, by their manuals.
func TestLaterVersions(t *testing.T) {
	const (
		up      = `in_ccm="900" crmd="901" join="member" expected="member">`
		pending = `in_ccm="900" crmd="0" join="down" expected="down">`
		onN2    = `<rsc_location id="l" rsc="a" node="n2" score="5"/>`
	)
	twice := `<clone id="c">` + nvSet("meta_attributes", "cm", "clone-max=3,clone-node-max=2") + prim("a", "", "") + `</clone>`
	ban := func(date string) string {
		return `<rsc_location id="b" rsc="a"><rule id="r" score="-INFINITY"><date_expression id="d" ` + date + `</date_expression></rule></rsc_location>` + onN2
	}
	badStart, badHours := ban(`operation="in_range" start="May" end="2999-01-01">`), ban(`operation="date_spec"><date_spec id="s" hours="0-23h"/>`)
	a := prim("a", "", "")
	for _, c := range []struct{ name, schema, options, n2, resources, constraints, want string }{
		{"times mean up", "3.9", "", up, a, onN2, "start n2"},
		{"0 means down", "3.9", "fencing-action=off", `in_ccm="0" crmd="0" join="down" expected="member">`, a, onN2, "off n2, start n1"},
		{"the new name wins", "3.9", "stonith-enabled=true,fencing-enabled=false", `in_ccm="0" expected="member">`, a, onN2, "start n1"},
		{"an unknown state is left alone", "3.9", "", `in_ccm="perhaps" crmd="901" join="member" expected="member">`, a, onN2, "start n1"},
		{"banned", "3.9", "", `in_ccm="true" crmd="online" join="banned" expected="down">`, "", "", "reboot n2"},
		{"pending without limit", "3.9", "", pending, "", "", ""},
		{"pending in time", "3.9", "node-pending-timeout=101s", pending, "", "", ""},
		{"pending too long", "3.9", "node-pending-timeout=100s", pending, "", "", "reboot n2"},
		{"transient capacity", "3.9", "placement-strategy=utilization", up + `<transient_attributes id="2">` + nvSet("utilization", "t", "cpu=4") + `</transient_attributes>`,
			prim("a", "", nvSet("utilization", "u", "cpu=2")), "", "start n2"},
		{"anonymous by default", "3.10", "", up, twice, "", "start n1, start n2"},
		{"unique by default", "4.0", "", up, twice, "", "start n1, start n2, start n2"},
		{"a bad date is skipped", "3.10", "", up, a, badStart, ""},
		{"a bad date fails", "4.0", "", up, a, badStart, "start n2"},
		{"a bad range fails", "4.0", "", up, a, badHours, "start n2"},
	} {
		root, err := cib.ParseText(fmt.Sprintf(`<cib validate-with="pacemaker-%s" have-quorum="1" dc-uuid="1"><configuration><crm_config>%s</crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2">%s</node></nodes><resources><primitive id="dev" class="stonith" type="x"/>%s</resources><constraints>%s</constraints></configuration>
<status><node_state id="1" uname="n1" %s</node_state><node_state id="2" uname="n2" %s</node_state></status></cib>`,
			c.schema, nvSet("cluster_property_set", "o", c.options), nvSet("utilization", "n", "cpu=1"), c.resources, c.constraints, up, c.n2), c.name)
		if err != nil {
			t.Fatal(err)
		}
		res, err := pengine.Schedule(root, time.Unix(1000, 0), pengine.Options{})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, x := range res.Graph.Actions {
			if x.Operation == "stonith" {
				got = append(got, x.Param("CRM_meta_stonith_action")+" "+x.Node)
			} else if x.Operation == "start" && x.Primitive != nil && x.Primitive.ID != "dev" {
				got = append(got, "start "+x.Node)
			}
		}
		if slices.Sort(got); strings.Join(got, ", ") != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
		if (res.Option("concurrent-fencing") == "true") != (c.schema == "4.0") {
			t.Errorf("%s: concurrent-fencing is %q", c.name, res.Option("concurrent-fencing"))
		}
	}
}

func TestClusterOptions(t *testing.T) {
	root, err := cib.ParseText(`<cib><configuration><crm_config>`+nvSet("cluster_property_set", "first", "no-quorum-policy=ignore,fencing-reaction=panic")+
		nvSet("cluster_property_set", "cib-bootstrap-options", "no-quorum-policy=fence")+`</crm_config></configuration></cib>`, "cib")
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(pengine.ClusterOptions(root, time.Time{})); got != "map[fence-reaction:panic no-quorum-policy:suicide]" {
		t.Error(got)
	}
}
