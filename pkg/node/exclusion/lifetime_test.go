package exclusion

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

func TestOnlyAWatchdogReplacesALifetime(t *testing.T) {
	root, err := cib.Parse([]byte(`<cib><configuration><nodes><node id="1" uname="n1"/></nodes><resources><group id="g">
		<meta_attributes id="m"><nvpair id="l" name="address-lifetime" value="false"/></meta_attributes>
		<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"/><primitive id="app" class="ocf" provider="heartbeat" type="Dummy"/></group>
		<primitive id="other" class="ocf" provider="heartbeat" type="IPaddr2"/></resources><constraints/></configuration><status/></cib>`), "test")
	if err != nil {
		t.Fatal(err)
	}
	r, err := Read(root, "n1", nil, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	r.Fencing, r.Device = true, true
	for watchdog, want := range map[bool]string{false: "vip", true: ""} {
		r.Watchdog = watchdog
		if got := strings.Join(r.Lingering(), " "); got != want {
			t.Errorf("watchdog %v: %q linger, want %q", watchdog, got, want)
		}
		s := Situation{Means: Means{Watchdog: watchdog, Reset: true}}
		for id := range r.Resources {
			if said := strings.Join(r.Explain(r.Plan(s, Terms{}), s, id, false), "\n"); strings.Contains(said, "not guaranteed") != (id == want) {
				t.Errorf("watchdog %v, %s: %s", watchdog, id, said)
			}
		}
	}
}
