package controller

import (
	"slices"
	"strings"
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
		for copies, want := range map[string]string{
			"app":    "app_stop_0 db_start_0 app_start_0",
			"db":     "db_stop_0 db_start_0 app_start_0",
			"db app": "app_stop_0 db_stop_0 db_start_0 app_start_0",
		} {
			t.Run(name+", "+copies, func(t *testing.T) {
				w := withN1(t, false)
				w.configure(`</constraints>`, `<rsc_location id="l2" rsc="g" node="n2" score="50"/></constraints>`)
				n, ids := w.nodes["n2"], strings.Fields(copies)
				for _, id := range ids {
					n.running[id], n.slow[id+"_stop_0"] = true, time.Second
				}
				n.m.RunsOutside(w.now, ids)
				w.pass(5 * time.Second)
				if w.ran("n3", "app_stop_0") > 0 {
					t.Fatal("the report alone has stopped the service")
				}
				if got := w.nodes["n3"].m.ReportedOutside(ids[0]); !slices.Equal(got, []string{"n2"}) {
					t.Errorf("n3 knows of copies on %v, want n2", got)
				}
				begin := len(w.log)
				cause(w)
				w.await("app starts", func() bool { return w.ran("n2", "app_start_0") == 1 })
				w.pass(time.Second)
				var done []string
				for _, line := range w.log[begin:] {
					if _, op, ended := strings.Cut(line, "n2 crmd: process_lrm_event: LRM operation "); ended && !strings.Contains(op, "monitor") {
						done = append(done, strings.Fields(op)[0])
					}
				}
				if got := strings.Join(done, " "); got != want {
					t.Errorf("n2 has done %s, want %s", got, want)
				}
			})
		}
	}
}

func TestFailoverPassesOverReportedObstacle(t *testing.T) {
	for want, obstacles := range map[string][]string{"n1": {"app#config-test"}, "n2": nil} {
		w := withN1(t, false)
		w.configure(`</constraints>`, `<rsc_location id="l2" rsc="g" node="n2" score="50"/></constraints>`)
		w.nodes["n2"].m.Obstacles(w.now, []string{"db#file-missing"}, nil)
		w.nodes["n2"].m.Obstacles(w.now, obstacles, nil)
		w.pass(5 * time.Second)
		w.crash("n3", "n2", "n1")
		w.expired["n3"] = true
		w.await("app starts on "+want, func() bool { return w.ran(want, "app_start_0") == 1 })
		if starts := w.ran("n1", "db_start_0") + w.ran("n2", "db_start_0"); starts != 1 {
			t.Errorf("db was started %d times on the way to %s", starts, want)
		}
	}
}
