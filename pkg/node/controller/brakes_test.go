package controller

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/fencing"
)

// wantBrake fails unless the status on a node holds the text; "" wants no brake at all.
func (w *world) wantBrake(node, text string) {
	w.t.Helper()
	if got := strings.Join(brakeSentences(w.nodes[node].m.Document(), w.now), "\n"); !strings.Contains(got, text) || text == "" && got != "" {
		w.t.Fatalf("brakes on %s: %q, want %q\n%s", node, got, text, strings.Join(w.log[max(0, len(w.log)-40):], "\n"))
	}
}

func TestRestartsBackOff(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.configure(`<primitive id="ip"`, `<group id="g"><primitive id="ip"`, `</resources>`, `<primitive id="web" class="lsb" type="web"/></group></resources>`)
	w.nodes["n1"].fail["ip_monitor_5000"] = lrmcore.ErrGeneric
	w.view("n2", "n1", "n3")
	starts := func(after time.Duration, want int) {
		t.Helper()
		if w.pass(after); w.ran("n1", "ip_start_0") != want {
			t.Fatalf("want %d starts of ip: %q", want, w.starts)
		}
	}
	starts(2000*time.Millisecond, 4)
	starts(45*time.Second, 8) // after 2, 4, 8 and 16 s
	w.want("web", "")
	w.view("n3", "n1", "n2")
	starts(5*time.Second, 8)
	w.wantBrake("n2", "ip keeps failing on n1: restarts back off, next attempt there in 1")

	clear(w.nodes["n1"].fail)
	starts(2*time.Minute, 9)
	w.want("web", "n1")
	w.wantBrake("n2", "")
	delete(w.nodes["n1"].running, "ip")
	w.repeatMonitor("n1", "ip")
	starts(500*time.Millisecond, 10) // a new series
}

func TestCleanupEndsBackoff(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.configure(`value="false"/>`, `value="false"/><nvpair id="f" name="start-failure-is-fatal" value="false"/>`)
	w.nodes["n1"].fail["ip_start_0"] = lrmcore.ErrGeneric
	w.view("n2", "n1", "n3")
	w.pass(20 * time.Second)
	w.wantBrake("n1", "restarts back off")
	clear(w.nodes["n1"].fail)
	w.nodes["n3"].m.Cleanup(w.now, "ip", "", "")
	w.pass(time.Second)
	w.want("ip", "n1")
}

func TestOneFencingForTheSameFailedStop(t *testing.T) {
	w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
	w.power = w.powerOff
	breakIt := func() {
		w.nodes["n1"].fail["ip_stop_0"] = lrmcore.ErrGeneric
		delete(w.nodes["n1"].running, "ip")
		w.repeatMonitor("n1", "ip")
		w.nodes["n1"].running["ip"] = true
		w.pass(time.Second)
	}
	breakIt()
	w.expired["n1"] = true
	w.view("n2", "n3")
	w.pass(2 * time.Second)
	w.boot("n1")
	w.view("n1", "n2", "n3") // the new DC remembers nothing by itself
	w.pass(5 * time.Second)
	w.want("ip", "n1")
	breakIt()
	w.now = w.now.Add(2 * refenceWindow)
	w.view("n3", "n1", "n2")
	w.pass(5 * time.Second)
	w.wantBrake("n2", "n1 is not fenced because it was already fenced")
	if w.want("ip", "n1"); len(w.strikes) != 1 || len(w.nodes["n3"].m.Fencing()) != 1 {
		t.Errorf("devices did %q; the history is %+v", w.strikes, w.nodes["n3"].m.Fencing())
	}
}

// A stop that fails where the resource never ran is the node's fault only if the same
// definition works elsewhere.
func TestNeverRanBlocksOrFences(t *testing.T) {
	for _, broken := range [][]string{{"n1", "n2", "n3"}, {"n3"}} {
		w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
		w.power = w.powerOff
		for _, name := range broken {
			w.nodes[name].fail["x_monitor_0"], w.nodes[name].hang["x_stop_0"] = lrmcore.ErrGeneric, true
		}
		w.configure(`</resources>`, `<primitive id="x" class="lsb" type="x"/></resources>`)
		w.pass(time.Second)
		for _, name := range broken {
			n := w.nodes[name]
			op := n.m.flight[n.flightKey("x_stop_0")]
			op.NeverRan = true
			n.m.Result(w.now, &lrmcore.Result{Op: op, CallID: 99, RC: lrmcore.ErrGeneric, LastRCChange: w.now})
		}
		w.pass(time.Second)
		if fenced := len(w.strikes) > 0; fenced != (len(broken) == 1) {
			t.Errorf("broken on %v: devices did %q", broken, w.strikes)
		} else if !fenced {
			w.wantBrake("n1", "x is blocked")
			w.want("x", "")
		}
	}
}

func TestLoopIsReportedOnce(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	const back = `<rsc_order id="ba" first="b" then="a"/>`
	w.configure(`</resources>`, `<primitive id="a" class="lsb" type="a"/><primitive id="b" class="lsb" type="b"/></resources>`,
		`</constraints>`, `<rsc_order id="ab" first="a" then="b"/>`+back+`</constraints>`)
	w.view("n2", "n1", "n3")
	w.pass(30 * time.Second)
	delete(w.nodes["n1"].running, "ip")
	w.repeatMonitor("n1", "ip")
	w.pass(time.Second)
	w.want("ip", "n1")
	w.wantBrake("n3", "cannot progress")
	if runs, reports := w.logLines("Query of the policy engine"), w.logLines("cannot progress"); runs > 3 || reports != 1 {
		t.Errorf("%d runs, %d reports", runs, reports)
	}
	w.configure(back, "")
	w.pass(time.Second)
	w.wantBrake("n3", "")
}

// nextRun returns the run of the engine that a DC asks for, and drops its other effects.
func nextRun(t *testing.T, m *Machine) Schedule {
	t.Helper()
	for _, e := range m.Effects() {
		if run, ok := e.(Schedule); ok {
			return run
		}
	}
	t.Fatal("no run was asked for")
	return Schedule{}
}

func TestSupersededRunsAreCancelledButDoNotStarve(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.view("n2", "n1", "n3")
	w.pass(time.Second)
	m := w.nodes["n2"].m
	edit := func() {
		w.now = w.now.Add(500 * time.Millisecond)
		m.Configuration(w.now, w.config.WithAttr("epoch", itoa64(w.now.UnixMilli()%1e6)))
	}
	edit()
	cancelled := 0
	for before := m.transition; m.transition == before && cancelled < 20; {
		run := nextRun(t, m)
		for !run.cancel.Load() && w.now.Sub(run.At) < 5*time.Second { // so long a run takes
			edit()
		}
		_, d, err := run.Run()
		if err != nil {
			cancelled++
		}
		m.Scheduled(w.now, run.Serial, d, err)
	}
	if cancelled != maxIgnored+2 { // the last two after 2 and 4 s
		t.Errorf("%d runs were cancelled", cancelled)
	}
	w.wantBrake("n2", "")
}

func TestEnginePanicIsReported(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.view("n2", "n1", "n3")
	w.pass(time.Second)
	m := w.nodes["n2"].m
	m.Configuration(w.now, w.config)
	run := nextRun(t, m)
	run.Root = &cib.Element{Name: "cib", Children: []*cib.Element{nil}}
	_, d, err := run.Run()
	m.Scheduled(w.now, run.Serial, d, err)
	w.pass(time.Second)
	w.wantBrake("n3", "the policy engine failed: runtime error")
	w.configure(`node="n1"`, `node="n3"`)
	w.pass(2 * time.Second)
	w.want("ip", "n3")
	w.wantBrake("n3", "")
}

func TestMemberWhoseIDIsTakenGetsAnother(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.view("n2", "n1", "n3")
	w.pass(time.Second)
	w.onAddNode = func(e AddNode) { w.configure(`</nodes>`, `<node id="`+e.ID+`" uname="`+e.Name+`"/></nodes>`) }
	w.configure(`uname="n1"`, `uname="old"`)
	w.pass(time.Second)
	if w.want("ip", "n1"); len(w.starts) != 1 || nodeIDs(w.config)["n1"] != "1-n1" {
		t.Errorf("starts %q, ids %v", w.starts, nodeIDs(w.config))
	}
}

func TestMisspeltNodeIsNotFenced(t *testing.T) {
	w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
	w.power = func(string, *fencing.Order) error { return nil }
	w.configure(`</nodes>`, `<node id="4" uname="N1"/></nodes>`, `node="n1"`, `node="n3"`)
	w.pass(3 * time.Second)
	if w.want("ip", "n3"); len(w.strikes) > 0 {
		t.Errorf("devices did %q", w.strikes)
	}
}

func TestRejectedStartFencesNobody(t *testing.T) {
	for _, key := range []string{"x_start_0", "x_monitor_0"} {
		for rc, fences := range map[int]bool{lrmcore.ErrConfigured: false, lrmcore.ErrInstalled: false, lrmcore.ErrArgs: false, lrmcore.ErrGeneric: true} {
			w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
			w.power = w.powerOff
			for _, n := range w.nodes {
				n.fail[key] = rc
			}
			w.configure(`</resources>`, `<primitive id="x" class="lsb" type="x"/></resources>`, `</configuration>`,
				`<op_defaults><meta_attributes id="od"><nvpair id="od-f" name="on-fail" value="fence"/></meta_attributes></op_defaults></configuration>`)
			if w.pass(2 * time.Second); len(w.strikes) > 0 != fences {
				t.Errorf("%s returns %d: devices did %q", key, rc, w.strikes)
			}
		}
	}
}

// brakeSentences returns a sentence for everything that the DC holds back, from a document with
// its status: restarts that back off, blocked stops, and a plan that cannot be carried out.
func brakeSentences(root *cib.Element, now time.Time) (out []string) {
	EachBrake(root, now, func(_, sentence string) { out = append(out, sentence) })
	return out
}
