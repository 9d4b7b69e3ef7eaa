package controller

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
)

const pairCIB = `<group id="web"><primitive id="fs" class="ocf" provider="heartbeat" type="Filesystem"/>` +
	`<primitive id="httpd" class="ocf" provider="heartbeat" type="apache"/></group></resources>`

// At the end of its lease a node stops what it runs, users first. Its DC hears of
// the first stop and commands that resource again, before it hears of the next: by
// then the node has let go of what the resource needs.
func TestStartOlderThanTheNodesOwnStops(t *testing.T) {
	t.Run("late", func(t *testing.T) { testOwnStops(t, false) })
	t.Run("lost", func(t *testing.T) { testOwnStops(t, true) })
}

func testOwnStops(t *testing.T, lost bool) {
	w := newWorld(t, "n1", "n2", "n3")
	w.view("n2", "n1", "n3")
	w.pass(time.Second)
	w.configure("</resources>", pairCIB, "</constraints>", `<rsc_location id="l2" rsc="web" node="n1" score="200"/></constraints>`)
	w.pass(2 * time.Second)
	w.want("fs", "n1")
	w.want("httpd", "n1")
	n, dc := w.nodes["n1"], w.nodes["n2"]
	began := len(w.starts)

	ownStop := func(rsc string) (report []byte) {
		op := n.ops[rsc+"_start_0"]
		op.Name, op.TransitionKey = "stop", ""
		delete(n.running, rsc)
		n.calls++
		n.m.Result(w.now, &lrmcore.Result{Op: op, CallID: n.calls, Status: lrmcore.Done, LastRun: w.now, LastRCChange: w.now})
		for _, e := range n.m.Effects() {
			if s, ok := e.(Send); ok && s.To == "n2" {
				report = s.Payload()
			} else {
				w.effect(n, e)
			}
		}
		if report == nil {
			t.Fatal("the stop was not reported")
		}
		return report
	}
	first, second := ownStop("httpd"), ownStop("fs")
	deliver := func(report []byte) {
		if err := dc.m.Message(w.now, "n1", report); err != nil {
			t.Error(err)
		}
	}
	commands := func() (n int) {
		for _, l := range w.log {
			if strings.Contains(l, "Initiating action") && strings.Contains(l, "httpd_start_0 on n1") {
				n++
			}
		}
		return n
	}
	before := commands()
	// The second report is on its way when the DC commands.
	var next func(hops int)
	next = func(hops int) {
		switch {
		case commands() > before:
			deliver(second)
		case hops > 0:
			w.queue = append(w.queue, func() { next(hops - 1) })
		default:
			t.Error("no command after the first report")
		}
	}
	w.queue = append(w.queue, func() {
		deliver(first)
		if !lost {
			next(50)
		}
	})
	w.pass(3 * time.Second)
	if !w.logged("before the DC knew of all stops") {
		t.Error("the early command was not given, or not refused")
	}
	w.want("fs", "n1")
	w.want("httpd", "n1")
	if got := w.starts[began:]; len(got) != 2 || got[0] != "fs n1" || got[1] != "httpd n1" {
		t.Errorf("started: %v", got)
	}
}

// A command that was on its way when its node stopped everything at the end of its
// lease comes after the stops. A monitor would find the resource failed, and a later DC
// would recover it where it runs by then.
func TestCommandsOlderThanTheNodesOwnStops(t *testing.T) {
	for _, c := range []struct {
		name     string
		interval int64
		refused  bool
	}{
		{"monitor", 10000, true}, {"promote", 0, true}, {"demote", 0, true}, {"reload-agent", 0, true},
		{"monitor", 0, false}, {"notify", 0, false}, {"stop", 0, false},
	} {
		w := newWorld(t, "n1", "n2", "n3")
		w.view("n2", "n1", "n3")
		w.pass(time.Second)
		w.want("ip", "n1")
		n := w.nodes["n1"]
		known := n.m.ownStops
		command := (&message{Kind: msgCommand, Instance: n.m.view.Instance, Round: n.m.round, Command: &Command{Operation: c.name, IntervalMS: c.interval,
			Resource: "ip", TransitionKey: "7:7:0:late", OwnStops: &known}}).encode()
		op := n.ops["ip_start_0"]
		op.Name, op.TransitionKey = "stop", ""
		n.m.Result(w.now, &lrmcore.Result{Op: op, CallID: 100, Status: lrmcore.Done, LastRun: w.now, LastRCChange: w.now})
		if err := n.m.Message(w.now, "n2", command); err != nil {
			t.Fatal(err)
		}
		executed := false
		for _, e := range n.m.Effects() {
			x, ok := e.(Execute)
			executed = executed || ok && x.Op.TransitionKey == "7:7:0:late"
		}
		if executed == c.refused {
			t.Errorf("%s with interval %d is executed: %v", c.name, c.interval, executed)
		}
	}
}

// The report that the file system has stopped is lost. No later message may make the DC
// believe that it knows of that stop before it has the file system's history.
func TestLostStopIsNotCountedAsKnown(t *testing.T) {
	for name, c := range map[string]struct{ stops, lost []string }{
		"the repeated reports are slow": {[]string{"ip", "httpd", "store"}, []string{"httpd", "store"}},
		"a later stop is reported":      {[]string{"store", "httpd"}, []string{"store"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, "n1", "n2", "n3")
			w.view("n2", "n1", "n3")
			w.pass(time.Second)
			w.configure("</resources>", strings.Replace(pairCIB, `"fs"`, `"store"`, 1),
				"</constraints>", `<rsc_location id="l2" rsc="web" node="n1" score="200"/></constraints>`)
			w.pass(2 * time.Second)
			w.want("httpd", "n1")
			n, began := w.nodes["n1"], len(w.starts)

			var late []Send
			repeated := 0
			w.hold = func(from string, s Send) bool {
				if from != "n1" {
					return false
				}
				if s.msg.TransitionKey == toldAgainKey {
					repeated++
				}
				if repeated > 1 {
					late = append(late, s)
				}
				return repeated > 1 || s.msg.TransitionKey == ownKey && slices.Contains(c.lost, s.msg.Resource)
			}
			for _, rsc := range c.stops {
				op := n.ops[rsc+"_start_0"]
				op.Name, op.TransitionKey = "stop", ""
				delete(n.running, rsc)
				n.calls++
				n.m.Result(w.now, &lrmcore.Result{Op: op, CallID: n.calls, Status: lrmcore.Done, LastRun: w.now, LastRCChange: w.now})
			}
			w.pass(time.Second)
			if got := w.starts[began:]; len(got) > 0 {
				t.Fatalf("started while the DC took the file system for mounted: %v", got)
			}
			w.hold = nil
			for _, s := range late {
				w.effect(n, s)
			}
			w.pass(3 * time.Second)
			got := slices.DeleteFunc(w.starts[began:], func(s string) bool { return s == "ip n1" })
			if !slices.Equal(got, []string{"store n1", "httpd n1"}) {
				t.Errorf("started: %v", got)
			}
		})
	}
}
