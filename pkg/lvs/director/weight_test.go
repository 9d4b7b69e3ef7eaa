package director

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/probe"
)

func TestCheckSetsTheWeight(t *testing.T) {
	cfg, refused := compileSetup(definitions(`10.0.0.1 weight=5 check="shell:load weight=exit-code"`), nil)
	if len(refused) > 0 {
		t.Fatal(refused)
	}
	now := time.Now()
	m, spec := New(cfg, nil, now), cfg.Virtuals[0].Reals[0].Check
	weighs := func(when string, want int) {
		t.Helper()
		if table, shown := m.Table()[0].Destinations[0].Weight, m.report(nil)[0].Servers[0].Weight; table != want || shown != want || !spec.Weighs {
			t.Errorf("%s: weight %d, shown as %d, want %d", when, table, shown, want)
		}
	}
	m.Result(spec, probe.Outcome{}, now)
	weighs("at first", 5)
	m.Ready()
	if m.Result(spec, probe.Outcome{Weight: 50, Weighed: true}, now); !m.Ready().Changed {
		t.Error("a new weight does not reach the kernel")
	}
	m.Result(spec, probe.Outcome{}, now)
	m.Reload(cfg, now)
	weighs("after exit code 0 and a reload", 50)
	cfg, _ = compileSetup(definitions("10.0.0.1 weight=5"), nil)
	m.Reload(cfg, now)
	weighs("with another check", 5)
}

func TestRetryIntervalReachesTheJob(t *testing.T) {
	for interval, want := range map[string]probe.Retry{"": {}, "1": {After: time.Second, Times: 3}, "30s": {After: 30 * time.Second, Times: 3}} {
		setup := definitions("10.0.0.1")
		setup.Services[0].Settings["failures"], setup.Services[0].Settings["retry-interval"] = "4", interval
		cfg, _ := compileSetup(setup, nil)
		if got := New(cfg, nil, time.Now()).Jobs()[0].Retry; got != want {
			t.Errorf("%q: %+v", interval, got)
		}
	}
}
