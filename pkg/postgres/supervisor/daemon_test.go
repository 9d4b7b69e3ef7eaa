package supervisor

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/postgres/definition"
)

func TestMaintenanceIsNoticed(t *testing.T) {
	set := func(tag, name, value string) string {
		return fmt.Sprintf(`<%s id="set"><nvpair id="pair" name="%s" value="%s"/></%[1]s>`, tag, name, value)
	}
	node := set("instance_attributes", "maintenance", "on")
	for name, c := range map[string]struct {
		options, a, b, defaults string
		want                    bool
	}{
		"none":         {},
		"this node":    {a: node, want: true},
		"another node": {b: node},
		"the cluster":  {options: set("cluster_property_set", "maintenance-mode", "true"), want: true},
		"the resource": {defaults: set("meta_attributes", "is-managed", "false"), want: true},
	} {
		root, err := cib.ParseText(fmt.Sprintf(`<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration><crm_config>%s</crm_config>
			<nodes><node id="1" uname="a">%s</node><node id="2" uname="b">%s</node></nodes><resources/><constraints/><rsc_defaults>%s</rsc_defaults>
			</configuration><status/></cib>`, c.options, c.a, c.b, c.defaults), name)
		if err == nil {
			root, err = definition.Write(root, definition.Spec{Name: "db", Version: 15, Address: definition.Address{IP: netip.MustParseAddr("192.0.2.20")}})
		}
		if err != nil {
			t.Fatal(err)
		}
		if got := unmanaged(root, "db", "a"); got != c.want {
			t.Errorf("maintenance of %s: %v", name, got)
		}
	}
}
