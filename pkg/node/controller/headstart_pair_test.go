package controller

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/fencing"
)

// priorityPair is a pair with the DC n2, a priority delay of 10 s, and an address of that priority on n1.
func priorityPair(t *testing.T, priority string) *world {
	w := deviceWorld(t, "n1 n2", "n1", "n2")
	w.configure(`name="stonith-enabled" value="true"/>`, `name="stonith-enabled" value="true"/><nvpair id="x" name="priority-fencing-delay" value="10s"/>`,
		`type="IPaddr">`, `type="IPaddr"><meta_attributes id="ip-meta"><nvpair id="ip-prio" name="priority" value="`+priority+`"/></meta_attributes>`)
	w.pass(time.Second)
	return w
}

// splitPair breaks the link, and returns how much later n2 calls a fence device than n1 does.
func (w *world) splitPair() time.Duration {
	w.hold = func(from string, e Send) bool { return from != e.To }
	w.pass(4 * time.Second)
	called := map[string]time.Time{}
	w.power = func(on string, _ *fencing.Order) error {
		if called[on].IsZero() {
			called[on] = w.now
		}
		return errBroken
	}
	w.view("n1")
	w.view("n2")
	if w.pass(30 * time.Second); len(called) != 2 {
		w.t.Fatalf("devices were called by %v", called)
	}
	return called["n2"].Sub(called["n1"]).Round(time.Second)
}

func TestHalvesAgreeOnThePriorityDuringAMove(t *testing.T) {
	for _, path := range [][2]string{{"n1", "n2"}, {"n2", "n1"}} {
		for after := time.Duration(0); after < 5*time.Second; after += 190 * time.Millisecond {
			w := priorityPair(t, "10")
			w.configure(`node="n1" score="200"`, `node="`+path[0]+`" score="200"`)
			w.pass(time.Second)
			w.nodes[path[0]].slow["ip_stop_0"], w.nodes[path[1]].slow["ip_start_0"] = 2*time.Second, 2*time.Second
			w.configure(`node="`+path[0]+`" score="200"`, `node="`+path[1]+`" score="200"`)
			w.pass(after)
			if lead := w.splitPair(); lead.Abs() != 10*time.Second {
				t.Errorf("a split %v into the move %v: the calls are %v apart", after, path, lead)
			}
		}
	}
}

func TestBusierHalfLeadsByDefault(t *testing.T) {
	for _, row := range []struct {
		owner, param, value string
		want                time.Duration
	}{
		{"n1", "ip", "pdu", 10 * time.Second},
		{"n2", "ip", "pdu", -10 * time.Second},
		{"", "ip", "pdu", 10 * time.Second},
		{"n2", "pcmk_delay_base", "5s", -10 * time.Second}, // equal delays tell nobody apart
		{"n2", "pcmk_delay_base", "n1:3s", 3 * time.Second},
		{"n1", "pcmk_delay_base", "n2:3s", -3 * time.Second},
	} {
		w := deviceWorld(t, "n1 n2", "n1", "n2")
		if w.with(row.param, row.value); row.owner != "" {
			w.configure(`node="n1" score="200"`, `node="`+row.owner+`" score="200"`)
		} else {
			w.configure(`name="stonith-enabled" value="true"/>`, `name="stonith-enabled" value="true"/><nvpair id="x" name="stop-all-resources" value="true"/>`)
		}
		w.pass(time.Second)
		if got := w.splitPair(); got != row.want {
			t.Errorf("%+v: n2 calls %v after n1", row, got)
		}
	}
}

func TestNamesDecideBetweenEqualPriorities(t *testing.T) {
	for _, row := range []struct {
		param, value string
		want         time.Duration
	}{
		{"pcmk_delay_base", "0", 10 * time.Second},
		{"pcmk_delay_base", "n2:10s", -10 * time.Second},
		{"delay", "10", 10 * time.Second},
	} {
		w := priorityPair(t, "0")
		w.with(row.param, row.value)
		w.pass(time.Second)
		if got := w.splitPair(); got != row.want {
			t.Errorf("%s=%s: n2 calls %v after n1, want %v", row.param, row.value, got, row.want)
		}
	}
}

func TestDeviceDelayDoesNotCancelThePriority(t *testing.T) {
	for base, want := range map[string]time.Duration{"n2:4s": 6 * time.Second, "n2:8s": 10 * time.Second, "n2:10s": 10 * time.Second, "n1:5s": 15 * time.Second} {
		w := priorityPair(t, "10")
		w.with("pcmk_delay_base", base)
		w.pass(time.Second)
		if got := w.splitPair(); got != want {
			t.Errorf("pcmk_delay_base=%s: n2 calls %v after n1, want %v", base, got, want)
		}
	}
}

func TestDelayOfALaterLevelDoesNotDecide(t *testing.T) {
	w := priorityPair(t, "0")
	w.configure(`</resources>`, `<primitive id="backup" class="stonith" type="fence_x"><instance_attributes id="b"><nvpair id="b-h" name="pcmk_host_list" value="n1 n2"/>
<nvpair id="b-d" name="pcmk_delay_base" value="n1:5s"/></instance_attributes></primitive></resources>`,
		`</configuration>`, `<fencing-topology><fencing-level id="f1" target-pattern="n." index="1" devices="fence"/><fencing-level id="f2" target-pattern="n." index="2" devices="backup"/></fencing-topology></configuration>`)
	w.pass(time.Second)
	if got := w.splitPair(); got != 10*time.Second {
		t.Errorf("n2 calls %v after n1", got)
	}
}

func TestStatusNamesTheCauseOfAFencingDelay(t *testing.T) {
	w := priorityPair(t, "10")
	w.crash("n1", "n2")
	if why := w.waiting("n2", "n1"); why != "priority-fencing-delay gives n1 another 10s" {
		t.Errorf("in a pair: %q", why)
	}
	m := w.nodes["n2"].m
	m.view.Apart, m.absence.nodes, m.absence.until = false, []string{"n1"}, m.now.Add(10*time.Second)
	if why := m.strikes["n1"].waits(m); why != "n1 was missing when quorum formed, and has 10s to appear" {
		t.Errorf("during initdead: %q", why)
	}
}
