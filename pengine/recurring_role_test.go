package pengine

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

func TestMonitorFollowsARepeatedPromotion(t *testing.T) {
	const (
		monitor   = ` operation_key="w_monitor_2000" operation="monitor" call-id="8" op-status="0" interval="2000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd" transition-key="3:1:8:x"/>`
		promotion = `transition-key="1:1:0:x"/>`
	)
	for _, c := range []struct {
		name, failure, resource, order string
		want                           []string
	}{
		{name: "at rest"},
		{name: "on-fail=demote", failure: `<lrm_rsc_op id="w_last_failure_0" rc-code="9" last-rc-change="1001"` + monitor, want: []string{"demote", "monitor", "promote"}},
		{name: "ordered after a start", resource: `<primitive id="x" class="lsb" type="x"/>`,
			order: `<rsc_order id="xc" first="x" then="c" then-action="promote"/>`, want: []string{"monitor", "promote"}},
	} {
		root, err := cib.Parse([]byte(strings.NewReplacer(
			`type="w"/></clone>`, `type="w"><operations><op id="mon" name="monitor" role="Promoted" interval="2s" on-fail="demote"/></operations></primitive></clone>`+c.resource,
			`node="b" score="INFINITY"/>`, `node="a" score="INFINITY"/>`+c.order,
			promotion, promotion+`<lrm_rsc_op id="w_monitor_2000" rc-code="8" last-rc-change="1000"`+monitor+c.failure,
		).Replace(failedSwitchover)), c.name)
		if err != nil {
			t.Fatal(err)
		}
		res, err := Schedule(root, time.Unix(1100, 0), Options{LocalOnly: true})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, a := range res.Graph.Actions {
			if a.Kind == RscOp && a.Primitive.ID == "w" {
				got = append(got, a.Operation)
			}
		}
		if slices.Sort(got); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}
