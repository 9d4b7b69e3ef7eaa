package controller

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/lrm/lrmcore"
)

// A monitor with an interval-origin runs at whole intervals from it, however long the
// start before it took, and however long other operations keep it waiting.
func TestIntervalOrigin(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	origin := time.Date(1970, 1, 1, 0, 0, 17, 0, time.UTC)
	w.configure(`interval="5s" timeout="5s"`, `interval="1min" interval-origin="1970-01-01 00:00:17Z"`)
	w.nodes["n1"].slow["ip_start_0"] = 95 * time.Second
	w.view("n2", "n1", "n3")
	for w.nodes["n1"].ops["ip_monitor_60000"].Name == "" {
		if w.pass(100 * time.Millisecond); w.now.Unix() > 1_000_200 {
			t.Fatalf("no monitor\n%s", strings.Join(w.log, "\n"))
		}
	}
	var began []time.Time
	executor := lrmcore.New(4, func(lrmcore.Result) {})
	executor.Submit(w.nodes["n1"].ops["ip_monitor_60000"], w.nodes["n1"].at["ip_monitor_60000"])
	now, reloaded := w.now, false
	for len(began) < 20 {
		now = now.Add(100 * time.Millisecond)
		if len(began) == 7 && !reloaded {
			reloaded = true
			executor.Submit(lrmcore.Op{Resource: "ip", Name: "reload"}, now) // keeps the next check waiting
		}
		for _, e := range executor.Tick(now) {
			took := time.Second
			if e.Op().Name == "monitor" {
				began = append(began, now)
			} else {
				took = 70 * time.Second
			}
			now = now.Add(took)
			executor.Finished(e, lrmcore.Result{Op: *e.Op(), Status: lrmcore.Done}, now)
		}
	}
	off := 0
	for _, at := range began {
		if at.Sub(origin)%time.Minute >= 200*time.Millisecond {
			off++
		}
	}
	if off > 1 { // the one that had to wait
		t.Errorf("%d of %d checks are not whole minutes from %v: %v", off, len(began), origin, began)
	}
}

// Nothing waits for a monitor that begins in an hour: the cluster is idle meanwhile,
// and does not command it again.
func TestPostponedMonitorIsNotWaitedFor(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.configure(`interval="5s" timeout="5s"`, `interval="1h" start-delay="1h"`)
	w.nodes["n1"].slow["ip_monitor_3600000"] = time.Hour
	w.view("n2", "n1", "n3")
	w.pass(3 * time.Second)
	if s := w.nodes["n2"].m.State(); s != Idle {
		t.Errorf("the DC is in state %s", s)
	}
	w.configure(`</resources>`, `<primitive id="other" class="ocf" provider="heartbeat" type="Dummy"/></resources>`)
	w.pass(3 * time.Second)
	if s := w.nodes["n2"].m.State(); s != Idle || w.ran("n3", "other_monitor_0") == 0 {
		t.Errorf("the DC is in state %s after a change", s)
	}
	if n := w.ran("n1", "ip_monitor_3600000"); n != 1 {
		t.Errorf("the monitor was commanded %d times\n%s", n, strings.Join(w.log, "\n"))
	}
}

// cluster-delay is what a result may take on its way beyond the operation's own
// timeout: then it is lost, and the cluster decides without it.
func TestClusterDelayBoundsTheWait(t *testing.T) {
	for _, c := range []struct {
		delay string
		lost  time.Duration
	}{{"10s", 15 * time.Second}, {"40s", 45 * time.Second}} {
		w := newWorld(t, "n1", "n2", "n3")
		w.configure(`<nvpair id="o-s"`, `<nvpair id="o-d" name="cluster-delay" value="`+c.delay+`"/><nvpair id="o-s"`,
			`<op id="ip-m"`, `<op id="ip-s" name="start" interval="0" timeout="5s"/><op id="ip-m"`)
		w.nodes["n1"].hang["ip_start_0"] = true
		w.view("n2", "n1", "n3")
		began := w.now
		for !w.logged("ip_start_0 on n1 timed out: no result came back") {
			if w.pass(100 * time.Millisecond); w.now.Sub(began) > 2*time.Minute {
				t.Fatalf("cluster-delay %s: the result is waited for after 2 minutes", c.delay)
			}
		}
		if took := w.now.Sub(began); took < c.lost || took > c.lost+2*time.Second {
			t.Errorf("cluster-delay %s, timeout 5s: the result is given up after %v", c.delay, took)
		}
	}
}

// An unmount may wait for other stops before its timeout begins. A DC that gave up on it would fence a healthy node.
func TestDCAllowsForTheWaitOfAnUnmount(t *testing.T) {
	for _, newDC := range []bool{false, true} {
		w := newWorld(t, "n1", "n2", "n3")
		w.configure(`type="IPaddr"`, `type="Filesystem"`)
		w.view("n2", "n1", "n3")
		w.awaitOwners("ip", "n1")
		w.nodes["n1"].hang["ip_stop_0"] = true
		w.configure(`score="200"`, `score="-INFINITY"`)
		if w.pass(time.Second); newDC {
			w.nodes["n2"].up, w.expired["n2"] = false, true
			w.view("n3", "n1")
		}
		const lost = "ip_stop_0 on n1 timed out"
		if w.pass(lrm.UnmountDelay("Filesystem") + time.Minute); w.logged(lost) {
			t.Errorf("new DC: %t; given up too early", newDC)
		}
		if w.pass(time.Minute); !w.logged(lost) {
			t.Errorf("new DC: %t; not given up\n%s", newDC, strings.Join(w.log, "\n"))
		}
	}
}
