package pengine_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/register"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/postgres"
)

func TestRecordDecidesPromotion(t *testing.T) {
	const (
		address = `<rsc_colocation id="with" rsc="a" with-rsc="c" with-rsc-role="Promoted" score="INFINITY"/>`
		move    = `<rsc_location id="l" rsc="c" role="Promoted" node="n2" score="INFINITY"/>`
		serving = "n1:db=promoted n1:a=started"
		both    = serving + " n2:db=started"
		usual   = "n1[master-db=1000] n2[master-db=500]"
		wanted  = "n1[master-db=1000] n2[master-db=100000]"
		moves   = "a_start_0 on n2, a_stop_0 on n1, db_demote_0 on n1, db_promote_0 on n2"
	)
	alone, inSync := postgres.Record{Primary: "n1"}, postgres.Record{Primary: "n1", Standbys: []string{"n2"}}
	switchover := postgres.Record{Primary: "n1", Standbys: []string{"n2"}, Wanted: "n2"}
	for _, row := range []struct {
		record postgres.Record
		manual
	}{
		{inSync, manual{says: "at rest", nodes: usual, history: both}},
		{inSync, manual{says: "a move", nodes: usual, constraints: move, history: both, want: moves}},
		{alone, manual{says: "a move to a stale score", nodes: usual, constraints: move, history: both}},
		{alone, manual{says: "the address prefers a stale score", nodes: usual, constraints: `<rsc_location id="l" rsc="a" node="n2" score="INFINITY"/>`, history: both}},
		{inSync, manual{says: "a move to an ineligible server", nodes: "n1[master-db=1000] n2[master-db=-1000000]", constraints: move, history: both}},
		{inSync, manual{says: "a move to a server without a score", nodes: "n1[master-db=1000] n2", constraints: move, history: both}},
		{inSync, manual{says: "a move to a server that has yet to start", nodes: usual, constraints: move, history: serving, want: "db_start_0 on n2"}},
		{inSync, manual{says: "a primary without a score stays", nodes: "n1 n2", history: both}},
		{postgres.Record{}, manual{says: "a new database", nodes: "n1 n2", constraints: move, want: "db:1_start_0 on n2, db_start_0 on n1"}},
		{inSync, manual{says: "a failover", nodes: "n1- n2[master-db=500]", history: "n2:db=started", want: "a_start_0 on n2, db_promote_0 on n2"}},
		{alone, manual{says: "no failover to a stale score", nodes: "n1- n2[master-db=500]", constraints: move, history: "n2:db=started"}},
		{switchover, manual{says: "a switchover", nodes: wanted, options: "sticky-resources=true", history: both, want: moves}},
		{switchover, manual{says: "a switchover against stickiness", nodes: wanted, history: both, want: moves,
			more: `<rsc_defaults>` + nvSet("meta_attributes", "defaults", "resource-stickiness=INFINITY") + `</rsc_defaults>`}},
		{switchover, manual{says: "a switchover against a move", nodes: wanted, constraints: `<rsc_location id="l" rsc="c" role="Promoted" node="n1" score="INFINITY"/>`, history: both}},
	} {
		m := row.manual
		m.resources = prim("a", "", "") + clone("c", "promotable=true", `<primitive id="db" class="ocf" provider="quorate" type="postgres"/>`)
		m.constraints += address
		root := m.document(t)
		if status := root.First("status"); row.record.Exists() {
			value, _ := json.Marshal(row.record)
			root = root.WithReplaced(status, status.WithChild(register.Set{"db": {Revision: 1, Value: string(value)}}.Element()))
		}
		res, err := pengine.Schedule(root, time.Unix(1718452800, 0), pengine.Options{LocalOnly: true})
		if err != nil {
			t.Fatal(err)
		}
		if got := planned(t, res.Graph.XML()); got != m.want {
			t.Errorf("%s: planned %q, want %q", m.says, got, m.want)
		}
	}
}
