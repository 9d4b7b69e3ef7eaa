package pengine_test

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pengine"
)

func TestAddressLeavesNodeWithoutPath(t *testing.T) {
	const home = `<rsc_location id="home" rsc="a" node="n1" score="100"/>`
	a := prim("a", "", "")
	for _, m := range []manual{
		{says: "it goes to a node that is known to serve", nodes: "n1[no-path=a:n3] n2 n3", resources: a, constraints: home, history: "n1:a=started", want: "a_start_0 on n3, a_stop_0 on n1"},
		{says: "also when it has stopped already", nodes: "n1[no-path=a:n3] n2 n3", resources: a, constraints: home, want: "a_start_0 on n3"},
		{says: "and to no other", nodes: "n1[no-path=a:n3] n2 n3(standby=on)", resources: a, constraints: home, history: "n1:a=started"},
		{says: "it does not fail back", nodes: "n1[no-path=a:] n2", resources: a, constraints: home, history: "n2:a=started"},
		{says: "unless no other node is left", nodes: "n1[no-path=a:] n2(standby=on)", resources: a, history: "n2:a=started", want: "a_start_0 on n1, a_stop_0 on n2"},
		{says: "a failover passes over a node that would not serve", nodes: "n1[no-path=a] n2(standby=on) n3", resources: a, constraints: home, history: "n2:a=started", want: "a_start_0 on n3, a_stop_0 on n2"},
		{says: "and so does a failback", nodes: "n1[no-path=a] n2", resources: a, constraints: home, history: "n2:a=started"},
		{says: "that node is better than none", nodes: "n1[no-path=a] n2(standby=on)", resources: a, history: "n2:a=started", want: "a_start_0 on n1, a_stop_0 on n2"},
		{says: "it keeps what it has", nodes: "n1[no-path=a] n2", resources: a, constraints: home, history: "n1:a=started"},
		{says: "and gets what is moved there", nodes: "n1[no-path=a] n2", resources: a, constraints: `<rsc_location id="move" rsc="a" node="n1" score="INFINITY"/>`, history: "n2:a=started", want: "a_start_0 on n1, a_stop_0 on n2"},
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
