package pengine_test

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pengine"
)

func TestPreferenceWaitsForACurrentReplica(t *testing.T) {
	const (
		address = `<rsc_colocation id="with" rsc="a" with-rsc="c" with-rsc-role="Promoted" score="INFINITY"/>`
		move    = address + `<rsc_location id="l" rsc="c" role="Promoted" node="n2" score="INFINITY"/>`
		serving = "n1:db=promoted n1:a=started"
		both    = serving + " n2:db=started"
		moves   = "a_start_0 on n2, a_stop_0 on n1, db_demote_0 on n1, db_promote_0 on n2"
	)
	for _, agent := range []string{"postgres", "drbd"} {
		for _, m := range []manual{
			{says: "a node returns with its old score", nodes: "n1[master-db=1001] n2[master-db=1001]", constraints: move, history: serving, want: "db_start_0 on n2"},
			{says: "it does not replicate", nodes: "n1[master-db=1001] n2[master-db=-1000]", constraints: move, history: both},
			{says: "it has no score", nodes: "n1[master-db=1001] n2", constraints: move, history: both},
			{says: "the address prefers it", nodes: "n1[master-db=1001] n2[master-db=1]", constraints: address + `<rsc_location id="l" rsc="a" node="n2" score="INFINITY"/>`, history: both},
			{says: "it has lost an election", nodes: "n1[master-db=1000] n2[master-db=1]", constraints: move, history: "n1:db=started n2:db=started", want: "a_start_0 on n1, db_promote_0 on n1"},
			{says: "it has caught up", nodes: "n1[master-db=1001] n2[master-db=1000]", constraints: move, history: both, want: moves},
			{says: "no other may be promoted", nodes: "n1[master-db=1001] n2[master-db=1]", constraints: address + `<rsc_location id="l" rsc="c" role="Promoted" node="n1" score="-INFINITY"/>`, history: both, want: moves},
		} {
			m.resources = prim("a", "", "") + clone("c", "promotable=true", `<primitive id="db" class="ocf" provider="quorate" type="`+agent+`"/>`)
			res, err := pengine.Schedule(m.document(t), time.Unix(1718452800, 0), pengine.Options{})
			if err != nil {
				t.Fatal(err)
			}
			if got := planned(t, res.Graph.XML()); got != m.want {
				t.Errorf("%s, %s: planned %q, want %q", agent, m.says, got, m.want)
			}
		}
	}
}
