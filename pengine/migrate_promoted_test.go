package pengine

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

func TestGuestMigratesBetweenTwoPrimaries(t *testing.T) {
	const guest = `<lrm_resource id="vm" class="ocf" provider="test" type="vm"><lrm_rsc_op id="vm_last_0" call-id="9" op-status="0" interval="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" `
	for lastOnTarget, want := range map[string][]string{
		"promote": {"vm migrate_to a", "vm migrate_from b", "vm stop a", "w demote a", "w stop a"},
		"start":   {"vm stop a", "w demote a", "w stop a", "w promote b", "vm start b"},
	} {
		root, err := cib.Parse([]byte(strings.NewReplacer(
			`<node id="1" uname="a"/>`, `<node id="1" uname="a"><instance_attributes id="n"><nvpair id="n1" name="standby" value="on"/></instance_attributes></node>`,
			`name="failure-timeout" value="1h"`, `name="promoted-max" value="2"`,
			`</clone>`, `</clone><primitive id="vm" class="ocf" provider="test" type="vm"><meta_attributes id="v"><nvpair id="v1" name="allow-migrate" value="true"/></meta_attributes></primitive>`,
			`</constraints>`, `<rsc_colocation id="with" rsc="vm" with-rsc="c" with-rsc-role="Promoted" score="INFINITY"/>`+
				`<rsc_order id="after" first="c" first-action="promote" then="vm" then-action="start"/></constraints>`,
			`<lrm id="1"><lrm_resources>`, `<lrm id="1"><lrm_resources>`+guest+`operation="start" rc-code="0" transition-key="5:1:0:x"/></lrm_resource>`,
			`<lrm id="2"><lrm_resources>`, `<lrm id="2"><lrm_resources>`+guest+`operation="monitor" rc-code="7" transition-key="6:1:7:x"/></lrm_resource>`,
			`operation="start"`, `operation="`+lastOnTarget+`"`,
		).Replace(failedSwitchover)), lastOnTarget)
		if err != nil {
			t.Fatal(err)
		}
		res, err := Schedule(root, time.Unix(1100, 0), Options{LocalOnly: true})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		done := map[int]bool{}
		for range res.Graph.Actions {
			for _, a := range res.Graph.Actions {
				if done[a.ID] || slices.ContainsFunc(a.Inputs, func(id int) bool { return !done[id] }) {
					continue
				}
				if done[a.ID] = true; a.Kind == RscOp {
					got = append(got, a.Primitive.ID+" "+a.Operation+" "+a.Node)
				}
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("after a %s on the target: %q, want %q", lastOnTarget, got, want)
		}
	}
}
