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
