package pengine_test

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pengine"
)

func TestStalePassAttractsNothing(t *testing.T) {
	const track = `<clone id="c"><primitive id="t" class="ocf" provider="quorate" type="Track"><instance_attributes id="p"><nvpair id="name" name="name" value="t"/></instance_attributes>
<operations><op id="m" name="monitor" interval="10s"/></operations></primitive></clone>`
	const rules = `<rsc_location id="prefers" rsc="g" node="n2" score="100"/>
<rsc_location id="needs" rsc="g"><rule id="rule" score="-INFINITY"><expression id="e" attribute="t" operation="ne" value="ok"/></rule></rsc_location>`
	const pass = "n1[t=ok] n2[t=ok]"
	for _, c := range []struct {
		says, nodes, history string
		moves, waits         bool
	}{
		{"a renewed pass attracts", pass, "n1:a=started n1:t=watched n2:t=watched", true, false},
		{"one from before maintenance does not", pass, "n1:a=started n1:t=watched n2:t=started", false, true},
		{"nor one that outlasts a stop", pass, "n1:a=started n1:t=watched n2:t=stopped", false, true},
		{"the owner keeps the resource", pass, "n2:a=started n1:t=watched n2:t=started", false, false},
		{"it is better than a stop", "n1[t=failed] n2[t=ok]", "n1:a=started n1:t=watched n2:t=started", true, false},
	} {
		m := manual{says: c.says, nodes: c.nodes, history: c.history, resources: track + `<group id="g">` + prim("a", "", "") + `</group>`, constraints: rules}
		res, err := pengine.Schedule(m.document(t), time.Unix(1718452800, 0), pengine.Options{})
		if err != nil {
			t.Fatal(err)
		}
		got := planned(t, res.Graph.XML())
		if strings.Contains(got, "a_stop") != c.moves || strings.Contains(got, "a_start") != c.moves || (res.Postponed()["g"].Node == "n2") != c.waits {
			t.Errorf("%s: planned %q, postponed %v", c.says, got, res.Postponed())
		}
	}
}
