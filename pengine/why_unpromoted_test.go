package pengine_test

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pengine"
)

func TestWhyNothingIsPromoted(t *testing.T) {
	const fenced = `<rsc_location id="outdated" rsc="c" role="Promoted" node="n1" score="-INFINITY"/>`
	for _, c := range []struct{ nodes, meta, constraints, want string }{
		{nodes: "n1 n2[master-a=-1000]", want: "(n1: its agent has set no promotion score; n2: its agent has set the promotion score -1000)"},
		{nodes: "n1[master-a=10] n2", constraints: fenced, want: "(n1: location outdated"},
		{nodes: "n1[master-a=10] n2", meta: ",target-role=Unpromoted", want: "(n1: target-role is Unpromoted;"},
	} {
		m := manual{nodes: c.nodes, resources: clone("c", "promotable=true"+c.meta, prim("a", "", "")), constraints: c.constraints, history: "n1:a=started n2:a=started"}
		res, err := pengine.Schedule(m.document(t), time.Unix(1718452800, 0), pengine.Options{Explain: true})
		if err != nil {
			t.Fatal(err)
		}
		for _, id := range []string{"a", "c"} {
			if got := res.Why(id).Sentence; !strings.Contains(got, "none can be promoted "+c.want) {
				t.Errorf("%q lacks %q", got, c.want)
			}
		}
	}
}
