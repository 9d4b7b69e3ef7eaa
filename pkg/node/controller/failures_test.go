package controller

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// A resource that fails as often as migration-threshold allows goes elsewhere, and may
// come back when its failures are forgotten.
func TestMigrationThreshold(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.configure(`<instance_attributes id="ip-p">`, `<meta_attributes id="ip-meta"><nvpair id="ip-t" name="migration-threshold" value="2"/></meta_attributes><instance_attributes id="ip-p">`)
	w.view("n2", "n1", "n3")
	w.pass(2 * time.Second)
	for i, stays := range []bool{true, false} {
		delete(w.nodes["n1"].running, "ip")
		w.repeatMonitor("n1", "ip")
		w.pass(2 * time.Second)
		if on := w.owners("ip"); (on == "n1") != stays || on == "" {
			t.Fatalf("after %d failures of 2 it runs on %q\n%s", i+1, on, strings.Join(w.log, "\n"))
		}
	}
	w.nodes["n2"].m.Cleanup(w.now, "ip", "n1", "")
	w.settle()
	w.pass(3 * time.Second)
	w.want("ip", "n1")
}

// What a failed monitor leads to is the operation's on-fail.
func TestOnFail(t *testing.T) {
	for _, c := range []struct{ onFail, owner, log string }{
		{"restart", "n1", ""}, {"ignore", "", ""}, {"block", "", ""}, {"stop", "", "Performing op=ip_stop_0"}, {"standby", "other", ""},
	} {
		w := newWorld(t, "n1", "n2", "n3")
		w.configure(`timeout="5s"/>`, fmt.Sprintf(`timeout="5s" on-fail="%s"/>`, c.onFail))
		w.view("n2", "n1", "n3")
		w.pass(2 * time.Second)
		delete(w.nodes["n1"].running, "ip")
		w.repeatMonitor("n1", "ip")
		w.pass(10 * time.Second)
		on := w.owners("ip")
		if c.owner == "other" && on != "n1" && on != "" {
			on = "other"
		}
		if on != c.owner || c.log != "" && !w.logged(c.log) || c.onFail != "stop" && c.owner == "" && w.ran("n1", "ip_stop_0") > 0 {
			t.Errorf("on-fail=%s: it runs on %q\n%s", c.onFail, on, strings.Join(w.log, "\n"))
		}
	}
}

// No more actions run at a time than batch-limit says.
func TestBatchLimit(t *testing.T) {
	var many strings.Builder
	for i := range 8 {
		fmt.Fprintf(&many, `<primitive id="d%d" class="ocf" provider="heartbeat" type="Dummy"/>`, i)
	}
	for _, limit := range []int{2, 0} {
		w := newWorld(t, "n1", "n2", "n3")
		w.configure(`</resources>`, many.String()+`</resources>`, `<nvpair id="o-s"`, fmt.Sprintf(`<nvpair id="o-b" name="batch-limit" value="%d"/><nvpair id="o-s"`, limit))
		w.view("n2", "n1", "n3")
		w.pass(10 * time.Second)
		if w.owners("d7") == "" || limit > 0 && w.most != limit || limit == 0 && w.most < 8 {
			t.Errorf("batch-limit %d: at most %d operations ran at a time, d7 is on %q", limit, w.most, w.owners("d7"))
		}
	}
}

// With start-failure-is-fatal=false a failed start counts like any other failure.
func TestStartFailureThatIsNotFatal(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.configure(`<nvpair id="o-s"`, `<nvpair id="o-f" name="start-failure-is-fatal" value="false"/><nvpair id="o-s"`,
		`<instance_attributes id="ip-p">`, `<meta_attributes id="ip-meta"><nvpair id="ip-t" name="migration-threshold" value="3"/></meta_attributes><instance_attributes id="ip-p">`)
	w.nodes["n1"].fail["ip_start_0"] = 1
	w.view("n2", "n1", "n3")
	w.pass(10 * time.Second)
	if n, count := w.ran("n1", "ip_start_0"), w.nodes["n1"].m.attrs["fail-count-ip#start_0"]; n != 3 || count != "3" {
		t.Errorf("%d tries on n1 and a fail count of %s, want 3\n%s", n, count, strings.Join(w.log, "\n"))
	}
	if on := w.owners("ip"); on != "n2" && on != "n3" {
		t.Errorf("it runs on %q", on)
	}
}

// One more failure does not make a count of INFINITY smaller.
func TestInfinityStays(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.configure(`<instance_attributes id="ip-p">`, `<meta_attributes id="ip-meta"><nvpair id="ip-t" name="migration-threshold" value="0"/></meta_attributes><instance_attributes id="ip-p">`)
	w.view("n2", "n1", "n3")
	w.pass(2 * time.Second)
	w.nodes["n1"].m.Attribute(w.now, "fail-count-ip#monitor_5000", ptr("INFINITY"))
	w.pass(2 * time.Second)
	w.want("ip", "n1")
	delete(w.nodes["n1"].running, "ip")
	w.repeatMonitor("n1", "ip")
	w.pass(2 * time.Second)
	if v := w.nodes["n1"].m.attrs["fail-count-ip#monitor_5000"]; v != "INFINITY" {
		t.Errorf("the fail count is %s\n%s", v, strings.Join(w.log, "\n"))
	}
}

// An agent that fails when it is notified holds nothing up, and that counts nowhere.
func TestFailedNotification(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.shared = map[string]bool{"c": true}
	w.configure(`</resources>`, `<clone id="cl"><meta_attributes id="cl-m"><nvpair id="cl-n" name="notify" value="true"/></meta_attributes><primitive id="c" class="ocf" provider="heartbeat" type="Dummy"/></clone></resources>`)
	for _, n := range w.nodes {
		n.fail["c_notify_0"] = 1
	}
	w.expired["n3"] = true
	w.view("n2", "n1")
	w.pass(5 * time.Second)
	w.want("c", "n1 n2")
	w.boot("n3") // its start comes after notifications of the others
	w.view("n2", "n1", "n3")
	w.pass(5 * time.Second)
	w.want("c", "n1 n2 n3")
	if w.ran("n1", "c_notify_0") == 0 || w.nodes["n2"].m.State() != Idle {
		t.Errorf("%d notifications, the DC is in state %s\n%s", w.ran("n1", "c_notify_0"), w.nodes["n2"].m.State(), strings.Join(w.log, "\n"))
	}
	if w.logged("Updating failcount") || w.logged("is incomplete") {
		t.Errorf("the failure counts\n%s", strings.Join(w.log, "\n"))
	}
}
