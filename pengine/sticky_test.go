package pengine_test

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pengine"
)

func TestStickyResources(t *testing.T) {
	const (
		both    = "n1:a=started n1:b=started"
		group   = `<group id="g">`
		bWithA  = `<rsc_colocation id="c" rsc="b" with-rsc="a" score="INFINITY"/>`
		bApartA = `<rsc_colocation id="c" rsc="b" with-rsc="a" score="-INFINITY"/>`
		prefers = `<rsc_location id="l" rsc="a" node="n2" score="1"/>`
		moves   = "a_start_0 on n2, a_stop_0 on n1, b_start_0 on n2, b_stop_0 on n1"
	)
	a, b := prim("a", "", ""), prim("b", "", "")
	for _, m := range []manual{
		{says: "nothing moves for balance", resources: a + b, history: both},
		{says: "nor for capacity", options: "placement-strategy=balanced", nodes: "n1{cpu=2} n2{cpu=9}", resources: a + b, history: both},
		{says: "nor to make room for a failover", nodes: "n1(standby=on) n2 n3", resources: a + b, history: "n1:a=started n2:b=started", want: "a_start_0 on n2, a_stop_0 on n1"},
		{says: "new resources are spread", resources: a + b, want: "a_start_0 on n1, b_start_0 on n2"},
		{says: "the least preference moves a group", resources: group + a + b + `</group>`, constraints: prefers, history: both, want: moves},
		{says: "and what is colocated", resources: a + b, constraints: prefers + bWithA, history: both, want: moves},
		{says: "a resource starts where its follower runs", resources: a + b, constraints: bWithA, history: "n2:b=started", want: "a_start_0 on n2"},
		{says: "and not where it drives another away", resources: a + b, constraints: bApartA, history: "n1:b=started", want: "a_start_0 on n2"},
		{says: "a stickiness of 0 asks for balance", resources: a + prim("b", "resource-stickiness=0", ""), history: both, want: "b_start_0 on n2, b_stop_0 on n1"},
		{says: "a promoted role stays", nodes: "n1[master-p=5] n2[master-p=5]", resources: a + b + clone("c", "promotable=true", prim("p", "", "")),
			history: "n2:a=started n2:b=started n2:p=promoted n1:p=started"},
	} {
		m.options += " sticky-resources=true"
		res, err := pengine.Schedule(m.document(t), time.Unix(1718452800, 0), pengine.Options{LocalOnly: true})
		if err != nil {
			t.Fatal(err)
		}
		if got := planned(t, res.Graph.XML()); got != m.want {
			t.Errorf("%s: planned %q, want %q", m.says, got, m.want)
		}
	}
}

func TestTimeoutAsISODuration(t *testing.T) {
	m := manual{resources: prim("a", "", `<operations><op id="o" name="start" interval="0" timeout="PT2M"/></operations>`)}
	res, err := pengine.Schedule(m.document(t), time.Unix(1718452800, 0), pengine.Options{LocalOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	var got string
	for _, a := range res.Graph.Actions {
		if a.Operation == "start" {
			got = a.Param("CRM_meta_timeout")
		}
	}
	if got != "120000" {
		t.Errorf("the agent gets a timeout of %q ms", got)
	}
}
