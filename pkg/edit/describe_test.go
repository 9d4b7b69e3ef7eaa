package edit

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

func TestConstraintsKeepTheirMeaning(t *testing.T) {
	const ab, c = `<resource_ref id="a"/><resource_ref id="b"/></resource_set>`, `<resource_ref id="c"/></resource_set>`
	const n3 = `<expression attribute="#uname" operation="eq" value="n3"/>`
	for _, x := range [][2]string{
		{`<rsc_order first="a" then="b"/>`, "start a, then start b"},
		{`<rsc_order first="a" first-action="stop" then="b" kind="Optional"/>`, "stop a, then stop b; only if both are due"},
		{`<rsc_order first="a" first-action="promote" then="b" then-action="start" symmetrical="false"/>`, "promote a, then start b; not in reverse"},
		{`<rsc_order><resource_set sequential="false" require-all="false">` + ab + `<resource_set action="promote">` + c + `</rsc_order>`, "start (a or b), then promote c"},
		{`<rsc_colocation rsc="a" with-rsc="b" with-rsc-role="Master" score="INFINITY"/>`, "a runs with promoted b"},
		{`<rsc_colocation rsc="a" with-rsc="b" score="-5" node-attribute="rack"/>`, "a prefers to run apart from b; nodes with the same rack count as one"},
		{`<rsc_colocation score="INFINITY"><resource_set>` + ab + `<resource_set role="Promoted">` + c + `</rsc_colocation>`, "(a, b) run together; each of (a, b) runs with promoted c"},
		{`<rsc_location rsc="a" role="Promoted" node="n1" score="100"/>`, "promoted a prefers n1"},
		{`<rsc_location rsc-pattern="^db" node="n1" score="-INFINITY" resource-discovery="never"/>`, "each resource that matches ^db avoids n1; resource-discovery=never"},
		{`<rsc_location rsc="a" role="Started"><rule score="INFINITY">` + n3 + `<date_expression operation="lt" end="2999-01-01 00:00:00Z"/></rule></rsc_location>`, "a prefers n3 until " + time.Date(2999, 1, 1, 0, 0, 0, 0, time.UTC).Local().Format("2006-01-02 15:04:05 MST") + " (score INFINITY)"},
		{`<rsc_location rsc="a"><rule score="-INFINITY">` + n3 + `<date_expression operation="lt" end="2001-01-01"/></rule></rsc_location>`, "a avoids n3 until 2001-01-01 (expired) (score -INFINITY)"},
		{`<rsc_location rsc="a"><rule score="-INFINITY" boolean-op="or"><expression attribute="pingd" operation="not_defined"/><expression attribute="pingd" operation="lte" value="0"/></rule></rsc_location>`,
			"a avoids nodes where pingd is not defined or pingd <= 0 (score -INFINITY)"},
		{`<rsc_location rsc="a"><rule role="Master" score-attribute="pingd"><date_expression operation="date_spec"><date_spec id="d" hours="9-16"/></date_expression></rule></rsc_location>`,
			"promoted a prefers every node during hours=9-16 (score from the attribute pingd)"},
		{`<rsc_location rsc="a"><rule id="r" score="1"><rule id-ref="r"/></rule></rsc_location>`, "a prefers every node where ((((rule r)))) (score 1)"},
		{`<rsc_ticket rsc="a" rsc-role="Promoted" ticket="site" loss-policy="demote"/>`, "promoted a needs the ticket site; loss-policy=demote"},
	} {
		root, err := cib.Parse([]byte("<cib><configuration><constraints>"+x[0]+"</constraints></configuration></cib>"), "test")
		if err != nil {
			t.Fatal(err)
		}
		if got := Constraints(root)[0].Text; got != x[1] {
			t.Errorf("%s\n got %s\nwant %s", x[0], got, x[1])
		}
	}
}

func TestEndOfAMoveIsInLocalTime(t *testing.T) {
	d := describer{now: time.Unix(0, 0).In(time.FixedZone("CET", 3600))}
	if got := d.period(cib.New("date_expression", "operation", "lt", "end", "2999-01-01 23:30:00Z")); got != "until 2999-01-02 00:30:00 CET" {
		t.Error(got)
	}
}
