package exclusion

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
)

func TestRequirements(t *testing.T) {
	root, err := cib.Parse([]byte(`<cib><configuration><nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes><resources>
<group id="g"><primitive id="disk" class="ocf" type="x"/><primitive id="fs" class="ocf" type="x"/></group>
<primitive id="web" class="ocf" type="x"/><primitive id="log" class="ocf" type="x"/><primitive id="s1" class="ocf" type="x"/><primitive id="s2" class="ocf" type="x"/>
<clone id="dbs"><meta_attributes id="m"><nvpair id="m1" name="promotable" value="true"/></meta_attributes>
<group id="dg"><primitive id="db" class="ocf" type="x"/><primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"/></group></clone>
<master id="one"><meta_attributes id="n"><nvpair id="n1" name="clone-max" value="1"/></meta_attributes><primitive id="single" class="ocf" type="x"/></master>
<clone id="plain"><primitive id="p" class="ocf" type="x"/></clone>
</resources><constraints>
<rsc_order id="1" first="g" then="web"/><rsc_order id="2" first="web" then="log" symmetrical="false"/><rsc_order id="3" first="dbs" first-action="promote" then="T"/>
<rsc_order id="4" first="fs" first-action="stop" then="p" then-action="start"/>
<rsc_order id="5"><resource_set id="q1"><resource_ref id="disk"/></resource_set><resource_set id="q2" sequential="true"><resource_ref id="s1"/><resource_ref id="s2"/></resource_set></rsc_order>
</constraints><tags><tag id="T"><obj_ref id="log"/></tag></tags></configuration></cib>`), "test")
	if err != nil {
		t.Fatal(err)
	}
	got := Requirements(root)
	var lines []string
	for _, r := range slices.Sorted(maps.Keys(got)) {
		slices.Sort(got[r])
		lines = append(lines, r+": "+strings.Join(got[r], " "))
	}
	want := "fs: disk\nlog: db vip\ns1: disk\ns2: disk s1\nvip: db\nweb: disk fs"
	if have := strings.Join(lines, "\n"); have != want {
		t.Errorf("have\n%s\nwant\n%s", have, want)
	}
	if got := Requirements(nil); len(got) != 0 {
		t.Error(got)
	}
}

func TestUnorderedGroupHasNoRequirements(t *testing.T) {
	for rule, want := range map[string]int{"": 0, `<rule id="r"/>`: 1} {
		root, err := cib.Parse([]byte(`<cib><configuration><resources><group id="g"><meta_attributes id="m">`+rule+
			`<nvpair id="o" name="ordered" value="false"/></meta_attributes><primitive id="a"/><primitive id="b"/></group></resources></configuration></cib>`), "test")
		if err != nil {
			t.Fatal(err)
		}
		if got := Requirements(root); len(got) != want {
			t.Errorf("with %q: %v", rule, got)
		}
	}
}
