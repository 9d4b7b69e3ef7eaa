package health

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

func TestStopThatWaitsForADemotion(t *testing.T) {
	for kind, stuck := range map[string]bool{"Mandatory": true, "Optional": false} {
		root, err := cib.Parse([]byte(strings.Replace(pair, "</resources><constraints/>", `<master id="m">
<meta_attributes id="mm"><nvpair id="mt" name="target-role" value="Stopped"/><nvpair id="mn" name="notify" value="true"/></meta_attributes>
<primitive id="pg" class="ocf" provider="heartbeat" type="Stateful"/></master></resources><constraints>
<rsc_colocation id="c" rsc="db" with-rsc="m" with-rsc-role="Promoted" score="INFINITY"/>
<rsc_order id="r" first="m" first-action="demote" then="db" then-action="stop" symmetrical="false" kind="`+kind+`"/></constraints>`, 1)), "test")
		if err != nil {
			t.Fatal(err)
		}
		r, err := Assess(Input{Root: root, Now: time.Unix(10000, 0)})
		if err != nil || strings.Contains(fmt.Sprint(r.Findings), "db cannot leave a") != stuck {
			t.Errorf("%s: got %+v, %v", kind, r, err)
		}
	}
}
