package pengine

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

func TestFailedStopSparesItsNodeOnlyOnceRemoved(t *testing.T) {
	for _, c := range []struct {
		id, mark string
		fences   bool
	}{{"gone", "true", false}, {"gone", "", true}, {"w", "true", true}} {
		root, err := cib.Parse([]byte(strings.NewReplacer(
			`name="stonith-enabled" value="false"`, `name="stonith-enabled" value="true"`,
			`</resources>`, `<primitive id="power" class="stonith" type="fence_x"/></resources>`,
			`<lrm id="2"><lrm_resources><lrm_resource id="w"`, `<lrm id="2"><lrm_resources><lrm_resource id="`+c.id+`"`,
			`operation="start" call-id="7" rc-code="0"`, `operation="stop" call-id="7" rc-code="1" `+SparesAttribute+`="`+c.mark+`"`,
		).Replace(failedSwitchover)), c.id)
		if err != nil {
			t.Fatal(err)
		}
		res, err := Schedule(root, time.Unix(1100, 0), Options{LocalOnly: true})
		if err != nil {
			t.Fatal(err)
		}
		if got := slices.ContainsFunc(res.Graph.Actions, func(a *GraphAction) bool { return a.Operation == "stonith" }); got != c.fences {
			t.Errorf("%+v: fencing is %v", c, got)
		}
	}
}
