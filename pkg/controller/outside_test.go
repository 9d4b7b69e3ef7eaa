package controller

import (
	"slices"
	"testing"
	"time"
)

func TestReportedCopyIsStoppedBeforeItsGroupStartsThere(t *testing.T) {
	for name, cause := range map[string]func(*world){
		"move": func(w *world) { w.configure(banDB...) },
		"crash": func(w *world) {
			w.crash("n3", "n2", "n1")
			w.expired["n3"] = true
		},
	} {
		for report, stops := range map[string]int{"true": 1, "out of date": 0} {
			t.Run(name+", "+report, func(t *testing.T) {
				w := withN1(t, false)
				w.configure(`</constraints>`, `<rsc_location id="l2" rsc="g" node="n2" score="50"/></constraints>`)
				n := w.nodes["n2"]
				if stops > 0 {
					n.running["app"] = true
				}
				n.m.RunsOutside(w.now, []string{"app"})
				w.pass(5 * time.Second)
				if w.ran("n3", "app_stop_0") > 0 {
					t.Fatal("the report alone has stopped the service")
				}
				if got := w.nodes["n3"].m.ReportedOutside("app"); !slices.Equal(got, []string{"n2"}) {
					t.Errorf("n3 knows of copies on %v, want n2", got)
				}
				cause(w)
				w.awaitOwners("db", "n2")
				if got := w.ran("n2", "app_stop_0"); got != stops {
					t.Errorf("%d stops of the copy before the start of what it needs, want %d", got, stops)
				}
				w.await("app starts", func() bool { return w.ran("n2", "app_start_0") == 1 })
			})
		}
	}
}
