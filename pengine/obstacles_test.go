package pengine_test

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pengine"
)

func TestResourceAvoidsUnfitNode(t *testing.T) {
	const home, unfit = `<rsc_location id="home" rsc="a" node="n1" score="100"/>`, "[#obstacle-b#config-test=true]"
	const toN1, toN3 = "a_start_0 on n1, a_stop_0 on n2, b_start_0 on n1, b_stop_0 on n2", "a_start_0 on n3, a_stop_0 on n2, b_start_0 on n3, b_stop_0 on n2"
	const onN2, with = "n2:a=started n2:b=started", `<rsc_colocation id="with" rsc="b" with-rsc="a" score="INFINITY"/>`
	both := prim("a", "", "") + prim("b", "", "")
	group := `<group id="g">` + both + `</group>`
	for _, m := range []manual{
		{says: "a group passes over it", nodes: "n1" + unfit + " n2(standby=on) n3", resources: group, constraints: home, history: onN2, want: toN3},
		{says: "so do colocated resources", nodes: "n1" + unfit + " n2(standby=on) n3", resources: both, constraints: home + with, history: onN2, want: toN3},
		{says: "no failback", nodes: "n1" + unfit + " n2", resources: group, constraints: home, history: onN2},
		{says: "it is better than none", nodes: "n1" + unfit + " n2(standby=on)", resources: group, history: onN2, want: toN1},
		{says: "all are unfit", nodes: "n1" + unfit + " n2(standby=on) n3" + unfit, resources: group, constraints: home, history: onN2, want: toN1},
		{says: "it keeps what it has", nodes: "n1 n2" + unfit, resources: group, history: onN2},
		{says: "also if that is only a part", nodes: "n1 n2" + unfit, resources: group, history: "n2:a=started", want: "b_start_0 on n2"},
		{says: "a move wins", nodes: "n1" + unfit + " n2", resources: group, constraints: `<rsc_location id="move" rsc="g" node="n1" score="INFINITY"/>`, history: onN2, want: toN1},
		{says: "the owner has the same fault", nodes: "n1" + unfit + " n2[#tolerated-b#config-test=true]", resources: group, constraints: home, history: onN2, want: toN1},
		{says: "the resource is gone", nodes: "n1" + unfit + " n2", resources: prim("a", "", ""), constraints: home, want: "a_start_0 on n1"},
	} {
		res, err := pengine.Schedule(m.document(t), time.Unix(1718452800, 0), pengine.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if got := planned(t, res.Graph.XML()); got != m.want {
			t.Errorf("%s: planned %q, want %q", m.says, got, m.want)
		}
	}
}
