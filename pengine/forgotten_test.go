package pengine_test

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pengine"
)

func TestNothingTiedStopsBeforeAForgottenResourceIsProbed(t *testing.T) {
	a, b := prim("a", "", ""), prim("b", "", "")
	disk := clone("c", "promotable=true,notify=true", a)
	const (
		scores       = "n1[master-a=10] n2[master-a=10]"
		withPromoted = `<rsc_colocation id="with" rsc="b" with-rsc="c" with-rsc-role="Promoted" score="INFINITY"/>`
		afterPromote = `<rsc_order id="after" first="c" first-action="promote" then="b" then-action="start"/>`
		bLeaves      = `<rsc_location id="l" rsc="b" node="n1" score="-INFINITY"/>`
	)
	for _, c := range []struct {
		manual
		action string
		waits  bool
	}{
		{manual{says: "ordered after a promotion", nodes: scores, resources: disk + b, constraints: withPromoted + afterPromote, history: "n1:a=cleaned n2:a=started n1:b=started"}, "b_stop_0", true},
		{manual{says: "only colocated", resources: a + b, constraints: `<rsc_colocation id="with" rsc="b" with-rsc="a" score="INFINITY"/>`, history: "n2:a=cleaned n2:b=started"}, "b_stop_0", true},
		{manual{says: "another instance would be promoted", nodes: "n1[master-a=10](standby=on) n2[master-a=10]", resources: disk, history: "n1:a=cleaned n2:a=started"}, "a_promote_0", true},
		{manual{says: "a start that may not happen would be announced", nodes: scores, resources: disk, history: "n1:a=cleaned n2:a=started"}, "c_pre_notify_start_0", true},
		{manual{says: "not tied", resources: a + b, constraints: bLeaves, history: "n1:a=cleaned n1:b=started"}, "b_stop_0", false},
	} {
		res, err := pengine.Schedule(c.document(t), time.Unix(1718452800, 0), pengine.Options{})
		if err != nil {
			t.Fatal(err)
		}
		planned, held := false, false
		for _, x := range res.Graph.Actions {
			planned = planned || x.Key == c.action
		}
		for _, probe := range []string{"a_monitor_0", "a:0_monitor_0", "a:1_monitor_0"} {
			held = held || waits(res.Graph, c.action, probe)
		}
		if !planned || held != c.waits {
			t.Errorf("%s: %s is planned: %t, and waits for the probe: %t\n%s", c.says, c.action, planned, held, res.Graph.XML())
		}
	}
}
