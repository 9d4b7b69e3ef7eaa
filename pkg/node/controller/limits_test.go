package controller

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// No node takes part in more migrations at a time than migration-limit says.
func TestMigrationLimit(t *testing.T) {
	for limit, want := range map[int]int{1: 1, 2: 2, -1: 3} {
		w := newWorld(t, "n1", "n2", "n3")
		var vms strings.Builder
		for i := range 3 {
			fmt.Fprintf(&vms, `<primitive id="vm%d" class="ocf" provider="heartbeat" type="Dummy"><meta_attributes id="vm%[1]d-m"><nvpair id="vm%[1]d-a" name="allow-migrate" value="true"/></meta_attributes></primitive>`, i)
		}
		w.configure(`</resources>`, vms.String()+`</resources>`, `<nvpair id="o-s"`, fmt.Sprintf(`<nvpair id="o-m" name="migration-limit" value="%d"/><nvpair id="o-s"`, limit),
			`</constraints>`, `<rsc_location id="home" rsc-pattern="vm." node="n1" score="100"/></constraints>`)
		for i := range 3 {
			w.nodes["n1"].slow[fmt.Sprintf("vm%d_migrate_to_0", i)] = 5 * time.Second
		}
		w.view("n2", "n1", "n3")
		w.pass(3 * time.Second)
		w.want("vm2", "n1")
		w.configure(`rsc-pattern="vm." node="n1"`, `rsc-pattern="vm." node="n3"`)
		w.pass(3 * time.Second)
		begun := 0
		for i := range 3 {
			begun += w.ran("n1", fmt.Sprintf("vm%d_migrate_to_0", i))
		}
		if begun != want {
			t.Errorf("migration-limit %d: %d migrations at a time\n%s", limit, begun, strings.Join(w.log, "\n"))
		}
		w.pass(20 * time.Second)
		for i := range 3 {
			w.want(fmt.Sprintf("vm%d", i), "n3")
		}
	}
}

// An operation that is to begin later is given its delay besides its timeout, and what
// needs a start waits for it however long that is.
func TestDelayedOperationsAreWaitedFor(t *testing.T) {
	const short = `<nvpair id="o-d" name="cluster-delay" value="10s"/><nvpair id="o-s"`
	w := newWorld(t, "n1", "n2", "n3")
	w.configure(`<nvpair id="o-s"`, short, `interval="5s" timeout="5s"`, `interval="5s" timeout="5s" start-delay="2min"`)
	w.nodes["n1"].slow["ip_monitor_5000"] = 2 * time.Minute
	w.view("n2", "n1", "n3")
	w.pass(3 * time.Minute)
	if w.logged("timed out") || w.ran("n1", "ip_monitor_5000") != 1 {
		t.Errorf("a monitor with a start-delay is given up\n%s", strings.Join(w.log, "\n"))
	}

	w = newWorld(t, "n1", "n2", "n3")
	w.configure(`<nvpair id="o-s"`, short, `<op id="ip-m"`, `<op id="ip-s" name="start" interval="0" timeout="5s" start-delay="6min"/><op id="ip-m"`)
	w.nodes["n1"].slow["ip_start_0"] = 6 * time.Minute
	w.view("n2", "n1", "n3")
	w.pass(5 * time.Minute)
	if w.ran("n1", "ip_start_0") != 1 || w.ran("n1", "ip_monitor_5000") != 0 {
		t.Errorf("the monitor is commanded before the start has ended\n%s", strings.Join(w.log, "\n"))
	}
	w.pass(2 * time.Minute)
	w.want("ip", "n1")
}

// A new DC waits for what it finds in flight as long as the old one would have: the
// operation's timeout and cluster-delay.
func TestNewDCWaitsForClusterDelay(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.configure(`<nvpair id="o-s"`, `<nvpair id="o-d" name="cluster-delay" value="40s"/><nvpair id="o-s"`,
		`<op id="ip-m"`, `<op id="ip-s" name="start" interval="0" timeout="5s"/><op id="ip-m"`)
	w.nodes["n1"].hang["ip_start_0"] = true
	w.view("n2", "n1", "n3")
	w.pass(time.Second)
	w.nodes["n2"].up, w.expired["n2"] = false, true
	w.view("n3", "n1")
	const lost = "ip_start_0 on n1 timed out: no result came back"
	if w.pass(44 * time.Second); w.logged(lost) {
		t.Errorf("given up too early\n%s", strings.Join(w.log, "\n"))
	}
	if w.pass(3 * time.Second); !w.logged(lost) {
		t.Errorf("not given up\n%s", strings.Join(w.log, "\n"))
	}
}

// A start whose result is lost while nothing else happens may still succeed: the resource
// is not started elsewhere afterwards.
func TestLostStartMayHaveSucceeded(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.nodes["n1"].hang["ip_start_0"] = true
	w.view("n2", "n1", "n3")
	w.pass(5 * time.Minute)
	if !w.logged("ip_start_0 on n1 timed out: no result came back") {
		t.Fatalf("the start is waited for\n%s", strings.Join(w.log, "\n"))
	}
	w.configure(`node="n1" score="200"`, `node="n1" score="-INFINITY"`)
	w.pass(time.Minute)
	if len(w.starts) != 0 || w.ran("n1", "ip_start_0") != 1 {
		t.Errorf("started %v while a start on n1 may be in flight\n%s", w.starts, strings.Join(w.log, "\n"))
	}
}
