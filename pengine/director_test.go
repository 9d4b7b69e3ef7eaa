package pengine_test

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pengine"
)

func TestAddressesAvoidUnfitDirectors(t *testing.T) {
	const unfit = "[lvs-unfit-2001.db8..10=no route]"
	const a = `<primitive id="a" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="p"><nvpair id="ip" name="ip" value="2001:DB8::0:10"/></instance_attributes></primitive>`
	const home = `<rsc_location id="home" rsc="a" node="n1" score="INFINITY"/>`
	for _, m := range []manual{
		{says: "it beats any preference", nodes: "n1" + unfit + " n2", resources: a, want: "a_start_0 on n2"},
		{says: "in a group", nodes: "n1" + unfit + " n2", resources: `<group id="g">` + a + `</group>`, want: "a_start_0 on n2"},
		{says: "no better node", nodes: "n1" + unfit + " n2(standby=on)", resources: a, want: "a_start_0 on n1"},
		{says: "another address", nodes: "n1[lvs-unfit-192.0.2.1=x] n2", resources: a, want: "a_start_0 on n1"},
	} {
		m.constraints = home
		res, err := pengine.Schedule(m.document(t), time.Unix(1718452800, 0), pengine.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if got := planned(t, res.Graph.XML()); got != m.want {
			t.Errorf("%s: planned %q, want %q", m.says, got, m.want)
		}
	}
}

func TestPlannedMovesWaitForTheDirector(t *testing.T) {
	const notReady, moves = "[lvs-not-ready=learning]", "a_start_0 on n1, a_stop_0 on n2"
	const both = "n1:d=started n2:d=started n2:a=started"
	for _, c := range []struct {
		manual
		postponed bool
	}{
		{manual{says: "failback to a ready director", nodes: "n1 n2", history: both, want: moves}, false},
		{manual{says: "it lacks the connections", nodes: "n1" + notReady + " n2", history: both}, true},
		{manual{says: "it has yet to start", nodes: "n1 n2", history: "n2:d=started n2:a=started", want: "d:1_start_0 on n1"}, true},
		{manual{says: "it has failed", nodes: "n1 n2", history: "n1:d=monitor!1 n2:d=started n2:a=started", want: "d_start_0 on n1, d_stop_0 on n1"}, true},
		{manual{says: "the holder stays", nodes: "n1" + notReady + " n2", history: "n1:d=started n2:d=started n1:a=started"}, false},
		{manual{says: "a failover does not wait", nodes: "n1" + notReady + " n2[no-carrier=eth0:lost:a]", history: both, want: moves}, false},
		{manual{says: "nor does a standby", nodes: "n1" + notReady + " n2(standby=on)", history: both, want: moves + ", d_stop_0 on n2"}, false},
	} {
		c.resources = prim("a", "", "") + clone(pengine.DirectorClone, "", prim("d", "", ""))
		c.constraints = `<rsc_location id="home" rsc="a" node="n1" score="INFINITY"/><rsc_colocation id="with" rsc="a" with-rsc="lvs-directors" score="INFINITY"/>`
		res, err := pengine.Schedule(c.document(t), time.Unix(1718452800, 0), pengine.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if got := planned(t, res.Graph.XML()); got != c.want || (res.Postponed()["a"].Node == "n1") != c.postponed || res.NextChange.IsZero() == c.postponed {
			t.Errorf("%s: planned %q, want %q; postponed %v until %v", c.says, got, c.want, res.Postponed(), res.NextChange)
		}
	}
}
