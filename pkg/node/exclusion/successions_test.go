package exclusion

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/cib"
)

func TestSuccessions(t *testing.T) {
	for order, want := range map[string]string{
		`<rsc_order first="a" then="b"/>`:                                                                 "map[]",
		`<rsc_order first="a" first-action="stop" then="b"/>`:                                             "map[]",
		`<rsc_order first="a" first-action="stop" then="b" then-action="start"/>`:                         "map[a:[b] b:[a]]",
		`<rsc_order first="t" first-action="demote" then="b" then-action="promote" symmetrical="false"/>`: "map[b:[a]]",
		`<rsc_order symmetrical="false"><resource_set action="stop"><resource_ref id="g"/></resource_set><resource_set><resource_ref id="a"/></resource_set></rsc_order>`: "map[a:[b]]",
	} {
		root, err := cib.Parse([]byte(`<cib><configuration><resources><primitive id="a" template="t"/><group id="g"><primitive id="b"/></group></resources><constraints>`+order+`</constraints></configuration></cib>`), "test")
		if got := fmt.Sprint(Successions(root)); err != nil || got != want {
			t.Errorf("%s: %s, %v", order, got, err)
		}
	}
}
