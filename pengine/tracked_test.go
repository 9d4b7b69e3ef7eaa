package pengine_test

import (
	"testing"

	"github.com/quorate/quorate/agents"
)

func TestWhyNamesAFailedCheck(t *testing.T) {
	m := manual{nodes: "n1[up=ok] n2[up=failed," + agents.TrackErrorPrefix + "up=refused] n3",
		resources: prim("a", "", "") + `<clone id="ups"><primitive id="up" class="ocf" provider="quorate" type="Track"><instance_attributes id="p">
<nvpair id="p1" name="name" value="up"/><nvpair id="p2" name="check" value="tcp"/><nvpair id="p3" name="port" value="80"/></instance_attributes></primitive></clone>`,
		constraints: `<rsc_location id="l" rsc="a"><rule id="r" score="-INFINITY"><expression id="e" attribute="up" operation="ne" value="ok"/></rule></rsc_location>`}
	want := map[string]string{"n2": "a does not run on n2: the check tcp port=80 fails: refused", "n3": "a does not run on n3: the check tcp port=80 has no result"}
	why := explained(t, m.document(t)).Why("a")
	for _, n := range why.Scores {
		if n.Sentence == want[n.Node] {
			delete(want, n.Node)
		}
	}
	if len(want) > 0 {
		t.Errorf("%+v lacks %q", why.Scores, want)
	}
}
