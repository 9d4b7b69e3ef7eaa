package pengine

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

func TestUnreadyReplicaDisplacesNoHealthyPrimary(t *testing.T) {
	const started = `operation="start" call-id="7" rc-code="0" op-status="0"`
	pinned := strings.ReplaceAll(failedSwitchover, "#promote_0", "#monitor_10000")
	for _, c := range []struct {
		name     string
		edits    []string
		promotes string
	}{
		{"it runs and is rated", nil, "b"},
		{"it has yet to start", []string{started, `operation="stop" call-id="7" rc-code="0" op-status="0"`}, ""},
		{"a dependant can run only beside it", []string{started, `operation="stop" call-id="7" rc-code="0" op-status="0"`, "</resources>\n<constraints>",
			`<primitive id="app" class="ocf" provider="test" type="app"/></resources><constraints><rsc_location id="ban" rsc="app" node="a" score="-INFINITY"/>` +
				`<rsc_colocation id="with" rsc="app" with-rsc="c" with-rsc-role="Promoted" score="INFINITY"/>`}, ""},
		{"it is starting", []string{started, `operation="start" call-id="7" rc-code="193" op-status="-1"`}, ""},
		{"its score is negative", []string{`"20"`, `"-1000"`}, ""},
		{"it has no score", []string{`id="b1" name="master-w"`, `id="b1" name="other"`}, ""},
		{"the agent gives no scores", []string{"master-w", "other"}, "b"},
		{"the primary is unfit too", []string{`"20"`, `"-1000"`, `"30"`, `"-1"`}, "b"},
		{"there is no primary", []string{`"20"`, `"-1000"`, `operation="promote"`, `operation="start"`}, "b"},
	} {
		root, err := cib.Parse([]byte(strings.NewReplacer(c.edits...).Replace(pinned)), c.name)
		if err != nil {
			t.Fatal(err)
		}
		res, err := Schedule(root, time.Unix(1100, 0), Options{LocalOnly: true})
		if err != nil {
			t.Fatal(err)
		}
		promotes := ""
		for _, a := range res.Graph.Actions {
			if a.Operation == "promote" {
				promotes += a.Node
			}
		}
		if promotes != c.promotes {
			t.Errorf("%s: promotes on %q, want %q", c.name, promotes, c.promotes)
		}
	}
}
