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

func TestWhatAnUnmanagedResourceNeeds(t *testing.T) {
	const (
		disk    = `<primitive id="disk" class="ocf" provider="t" type="Filesystem"/>`
		edited  = `<primitive id="disk" class="ocf" provider="t" type="Filesystem"><instance_attributes id="i"><nvpair id="x" name="x" value="1"/></instance_attributes><operations><op id="w" name="monitor" interval="9s"/></operations></primitive>`
		managed = `<primitive id="db" class="ocf" provider="t" type="W"/>`
		db      = `<primitive id="db" class="ocf" provider="t" type="W"><meta_attributes id="m"><nvpair id="mm" name="maintenance" value="true"/></meta_attributes></primitive>`
		web     = `<primitive id="web" class="ocf" provider="t" type="W"/>`
		order   = `<rsc_order id="o" first="disk" then="db"/>`
	)
	group := func(members string) string { return `<group id="g">` + members + `</group>` }
	state := func(node, operation string) string {
		text := `<node_state id="` + node + `" uname="` + node + `" in_ccm="true" crmd="online" join="member" expected="member"><lrm><lrm_resources>`
		for _, r := range [][2]string{{"disk", "Filesystem"}, {"db", "W"}, {"web", "W"}} {
			text += fmt.Sprintf(`<lrm_resource id="%s" class="ocf" provider="t" type="%s"><lrm_rsc_op id="%[1]s_last_0" operation="%[3]s" call-id="1" rc-code="0"
 transition-key="1:1:0:x" op-status="0" interval="0" op-digest="%s"/></lrm_resource>`, r[0], r[1], operation, pengine.OpDigest(nil, false))
		}
		return text + `</lrm_resources></lrm></node_state>`
	}
	for name, c := range map[string]struct{ standby, resources, constraints, want string }{
		"standby":                 {"on", disk + db + web, order, "start web, stop web"},
		"the disk is in a group":  {"on", group(disk) + db + web, `<rsc_order id="o" first="g" then="db"/>`, "start web, stop web"},
		"an optional ordering":    {"on", disk + db + web, `<rsc_order id="o" first="disk" then="db" kind="Optional"/>`, "start disk, start web, stop disk, stop web"},
		"a lost ticket":           {"on", disk + db + web, order + `<rsc_ticket id="t" rsc="disk" ticket="site"/>`, "start web, stop disk, stop web"},
		"a dependant is banned":   {"off", disk + db + web, order + `<rsc_colocation id="c" rsc="web" with-rsc="disk" score="INFINITY"/><rsc_location id="l" rsc="web" node="n1" score="-INFINITY"/>`, "stop web"},
		"a better node":           {"off", disk + db + web, order + `<rsc_colocation id="c" rsc="web" with-rsc="disk" score="INFINITY"/><rsc_location id="l" rsc="disk" node="n2" score="INFINITY"/>`, ""},
		"an edit outside a group": {"off", edited + db + web, order + `<rsc_location id="l" rsc="web" node="n1" score="9"/>`, ""},
		"what the disk needs":     {"on", disk + db + web, order + `<rsc_order id="v" first="web" then="disk"/>`, ""},
		"a clone that it needs":   {"on", disk + db + `<clone id="c">` + web + `</clone>`, order + `<rsc_order id="v" first="c" then="disk"/>`, "start web"},
		"a successor":             {"on", group(disk) + db + web + `<primitive id="new" class="ocf" provider="t" type="W"/>`, order + `<rsc_order id="v" first="g" first-action="stop" then="new" then-action="start"/>`, "monitor new, monitor new, start web, stop web"},
		"another agent":           {"off", group(strings.Replace(edited, "Filesystem", "Other", 1) + db + web), "", ""},
		"an edit that is blocked": {"off", group(edited + db + web), "", ""},
		"the same when managed":   {"off", group(edited + managed + web), "", "monitor disk, start db, start disk, start web, stop db, stop disk, stop web"},
	} {
		root, err := cib.Parse([]byte(`<cib have-quorum="1"><configuration><crm_config><cluster_property_set id="p"><nvpair id="f" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="n1" uname="n1"><instance_attributes id="a"><nvpair id="s" name="standby" value="`+c.standby+`"/></instance_attributes></node><node id="n2" uname="n2"/></nodes>
<resources>`+c.resources+`</resources><constraints>`+c.constraints+`</constraints></configuration><status>`+state("n1", "start")+state("n2", "stop")+`</status></cib>`), name)
		if err != nil {
			t.Fatal(err)
		}
		res, err := pengine.Schedule(root, time.Unix(9, 0), pengine.Options{LocalOnly: true})
		if err != nil {
			t.Fatal(err)
		}
		var steps []string
		for _, a := range res.Graph.Actions {
			if a.Primitive != nil {
				steps = append(steps, a.Operation+" "+a.Primitive.ID)
			}
		}
		if slices.Sort(steps); strings.Join(steps, ", ") != c.want {
			t.Errorf("%s: %q, want %q", name, steps, c.want)
		}
	}
}

// A promotable clone "old" is kept on a node in standby for an unmanaged resource, so what is to replace it must wait.
func TestSuccessorOfAKeptPrimaryWaits(t *testing.T) {
	clone := func(id string) string {
		return fmt.Sprintf(`<master id="%s"><primitive id="%[1]s-db" class="ocf" provider="t" type="W"/></master>`, id)
	}
	history := func(id, operation string) string {
		return fmt.Sprintf(`<lrm_resource id="%s" class="ocf" provider="t" type="W"><lrm_rsc_op id="%[1]s_last_0" operation="%s" call-id="1" rc-code="0"
 transition-key="1:1:0:x" op-status="0" interval="0" op-digest="%s"/></lrm_resource>`, id, operation, pengine.OpDigest(nil, false))
	}
	state := func(node, old, app string) string {
		return fmt.Sprintf(`<node_state id="%s" uname="%[1]s" in_ccm="true" crmd="online" join="member" expected="member"><lrm><lrm_resources>%s</lrm_resources></lrm></node_state>`,
			node, history("old-db", old)+history("app", app)+history("new-db", "stop"))
	}
	planned := func(first, then string, managed bool) bool {
		root, err := cib.Parse(fmt.Appendf(nil, `<cib have-quorum="1"><configuration><crm_config><cluster_property_set id="p"><nvpair id="f" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="n1" uname="n1"><instance_attributes id="a"><nvpair id="s" name="standby" value="on"/></instance_attributes></node><node id="n2" uname="n2"/></nodes>
<resources>%s<primitive id="app" class="ocf" provider="t" type="W"><meta_attributes id="m"><nvpair id="mm" name="is-managed" value="%t"/></meta_attributes></primitive></resources>
<constraints><rsc_order id="needs" first="old" first-action="promote" then="app" then-action="start"/><rsc_location id="l" rsc="new" role="Promoted" node="n2" score="9"/>
<rsc_order id="replaces" first="old" first-action="%s" then="new" then-action="%s"/></constraints></configuration><status>%s</status></cib>`,
			clone("old")+clone("new"), managed, first, then, state("n1", "promote", "start")+state("n2", "stop", "stop")), "cib")
		if err != nil {
			t.Fatal(err)
		}
		res, err := pengine.Schedule(root, time.Unix(9, 0), pengine.Options{LocalOnly: true})
		if err != nil {
			t.Fatal(err)
		}
		for _, a := range res.Graph.Actions {
			if a.Primitive != nil && a.Primitive.ID == "new-db" && a.Operation == then {
				return true
			}
		}
		return false
	}
	for _, first := range []string{"stop", "demote"} {
		for _, then := range []string{"start", "promote"} {
			for _, managed := range []bool{true, false} {
				if got := planned(first, then, managed); got != managed {
					t.Errorf("%s then %s, managed=%t: planned=%t", first, then, managed, got)
				}
			}
		}
	}
}
