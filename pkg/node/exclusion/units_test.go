package exclusion

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
)

func TestUnitFollowsAnotherOnlyOnItsOwnNode(t *testing.T) {
	const first, second = `<primitive id="first" class="systemd" type="first"/>`, `<primitive id="second" class="systemd" type="second"/>`
	const apart = first + second + `<clone id="disks"><meta_attributes id="p"><nvpair id="p1" name="promotable" value="true"/></meta_attributes>
<primitive id="disk" class="ocf" provider="heartbeat" type="Stateful"/></clone>`
	bothWith := func(other, role string) string {
		return strings.ReplaceAll(withXML("first", other)+withXML("second", other), "/>", role+"/>")
	}
	for _, c := range []struct {
		resources, constraints string
		want                   bool
	}{
		{apart, "", false},
		{`<group id="g">` + first + second + `</group>`, "", true},
		{`<group id="g"><meta_attributes id="gm"><nvpair id="gc" name="collocated" value="false"/></meta_attributes>` + first + second + `</group>`, "", false},
		{apart, withXML("second", "first"), true},
		{apart, withXML("first", "second"), true},
		{apart, strings.Replace(withXML("second", "first"), "INFINITY", "100", 1), false},
		{apart, strings.Replace(withXML("second", "first"), "/>", ` node-attribute="site"/>`, 1), false},
		{apart, bothWith("ip", ""), true},
		{apart, withXML("ip", "first") + withXML("ip", "second"), false},
		{apart, bothWith("disks", ""), false},
		{apart, bothWith("disks", ` with-rsc-role="Promoted"`), true},
		{`<clone id="c1">` + first + `</clone>` + second, withXML("second", "c1"), false},
	} {
		text := strings.NewReplacer("%s", "1s", "</resources><constraints>", c.resources+"</resources><constraints>"+c.constraints).Replace(sample)
		root, err := cib.Parse([]byte(text), "sample")
		if err != nil {
			t.Fatal(err)
		}
		r, err := Read(root, "n1", map[string][]string{"second": {"first"}}, time.Unix(0, 0))
		if err != nil {
			t.Fatal(err)
		}
		units := r.Units(false)
		if got := units[slices.IndexFunc(units, func(u lrmcore.Unit) bool { return u.Op.Resource == "second" })]; slices.Contains(got.Follows, "first") != c.want {
			t.Errorf("%+v for %s %s", got, c.resources, c.constraints)
		}
	}
}
