package controller

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// After a migration that did not end, the order is: stop on the source, stop on the target, start.
func TestUnfinishedMigrationIsStoppedInOrder(t *testing.T) {
	action := func(id int, operation, node string) *pengine.GraphAction {
		return &pengine.GraphAction{ID: id, Kind: pengine.RscOp, Operation: operation, Node: node, Primitive: &pengine.PrimitiveRef{ID: "vm"}}
	}
	for _, planned := range []bool{false, true} {
		w := newWorld(t, "n1", "n2", "n3")
		w.view("n1", "n2", "n3")
		m := w.nodes["n1"].m
		m.Exclusion(&exclusion.Rules{}, nil)
		m.dc.nodes["n3"].attrs[incomingPrefix+"vm"] = "ocf:test:vm"
		source, start := action(0, "stop", "n2"), action(1, "start", "n1")
		g := &pengine.Graph{Actions: []*pengine.GraphAction{source, start}}
		if planned {
			g.Actions, start.Inputs = append(g.Actions, action(2, "stop", "n3")), []int{2}
		}
		m.endMigrations(g)
		if len(g.Actions) != 3 {
			t.Fatalf("planned %t: %d actions", planned, len(g.Actions))
		}
		if target := g.Actions[2]; target.Node != "n3" || !slices.Contains(target.Inputs, source.ID) || !slices.Contains(start.Inputs, target.ID) {
			t.Errorf("planned %t: the target's stop is %+v, and the start waits for %v", planned, target, start.Inputs)
		}
	}
}

func TestStoppingGuestIsNotMigrated(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	const plain = `<nvpair id="ip-a" name="allow-migrate" value="true"/>`
	const off = plain + `<nvpair id="ip-role" name="target-role" value="Stopped"/>`
	w.configure(`<operations>`, `<meta_attributes id="ip-meta">`+plain+`</meta_attributes><operations>`)
	w.publish(exclusion.Terms{})
	w.view("n1", "n2", "n3")
	w.awaitOwners("ip", "n1")
	w.nodes["n1"].slow["ip_stop_0"] = 10 * time.Second
	w.configure(plain, off)
	w.pass(2 * time.Second)
	w.configure(off, plain, `rsc="ip" node="n1"`, `rsc="ip" node="n3"`)
	w.awaitOwners("ip", "n3")
	if migrated, stopped := w.ran("n1", "ip_migrate_to_0"), w.ran("n1", "ip_stop_0"); migrated != 0 || stopped != 1 {
		t.Errorf("migrate_to ran %d times, and stop %d times", migrated, stopped)
	}
}

func TestBegunMigrationWaitsForNoUnrelatedFencing(t *testing.T) {
	w := deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
	w.beforeEdit = func() { w.publish(exclusion.Terms{Mode: exclusion.ByDevice}) }
	w.configure(`</resources>`, `<group id="g"><primitive id="vm" class="ocf" provider="test" type="vm">
<meta_attributes id="vm-m"><nvpair id="vm-a" name="allow-migrate" value="true"/></meta_attributes>
<operations><op id="vm-mon" name="monitor" interval="5s"/></operations></primitive></group></resources>`,
		`</constraints>`, `<rsc_location id="vm-l" rsc="g" node="n3" score="100"/></constraints>`)
	w.awaitOwners("vm", "n3")
	w.nodes["n3"].slow["vm_migrate_to_0"] = 10 * time.Second
	w.configure(`rsc="g" node="n3"`, `rsc="g" node="n2"`)
	w.await("the migration begins", func() bool { return w.ran("n3", "vm_migrate_to_0") == 1 })
	w.pass(2 * time.Second)
	w.power = func(string, *fencing.Order) error { return errBroken }
	w.crash("n1", "n2", "n3")
	w.expired["n1"] = true
	w.await("the guest is monitored on its target", func() bool { return w.ran("n2", "vm_monitor_5000") > 0 })
	if w.want("vm", "n2"); w.ran("n2", "vm_start_0") > 0 {
		t.Error("the guest was restarted")
	}
}

// A lost source may still be sending the guest, and a target of an older version does not name its source.
func TestStopOnTheTargetWaitsOnlyForItsSource(t *testing.T) {
	for source, waits := range map[string]bool{"n3": false, "n1": true, "": true} {
		w := withoutN1(t, true)
		w.configure(disableDB...)
		w.awaitOwners("db", "")
		w.nodes["n2"].m.Expects(w.now, []lrmcore.Op{{Resource: "db", Class: "ocf", Provider: "test", Type: "db", Params: map[string]string{"CRM_meta_migrate_source": source}}})
		w.configure(changeDB...)
		w.pass(20 * time.Second)
		if stopped := w.ran("n2", "db_stop_0") > 0; stopped == waits {
			t.Errorf("source %q: stopped on the target: %t", source, stopped)
		}
	}
}

func TestGuestThatHasNeverArrivedIsNotMigratedBack(t *testing.T) {
	w := withN1(t, false)
	w.configure(`<nvpair id="db-r"`, `<nvpair id="db-a" name="allow-migrate" value="true"/><nvpair id="db-r"`)
	source := w.nodes["n3"]
	source.slow["db_migrate_to_0"], source.fail["db_migrate_to_0"] = 5*time.Second, lrmcore.ErrGeneric
	w.configure(`rsc="g" node="n3"`, `rsc="g" node="n1"`)
	w.await("the migration begins", func() bool { return w.ran("n3", "db_migrate_to_0") == 1 })
	w.nodes["n1"].m.Expects(w.now, []lrmcore.Op{{Resource: "db", Class: "ocf", Provider: "test", Type: "db"}})
	w.view("n2", "n3")
	w.configure(`rsc="g" node="n1"`, `rsc="g" node="n3"`)
	w.await("the source has stopped", func() bool { return w.ran("n3", "db_stop_0") == 1 })
	w.pass(time.Second)
	w.view("n2", "n1", "n3")
	w.awaitOwners("app", "n3")
	if migrated, stopped := w.ran("n1", "db_migrate_to_0"), w.ran("n1", "db_stop_0"); migrated != 0 || stopped == 0 {
		t.Errorf("on the target, migrate_to ran %d times, and stop %d times", migrated, stopped)
	}
}

func TestMigrationIsAnnouncedAgainToATargetThatHasRebooted(t *testing.T) {
	w := withN1(t, false)
	w.configure(`<nvpair id="db-r"`, `<nvpair id="db-a" name="allow-migrate" value="true"/><nvpair id="db-r"`)
	w.nodes["n3"].slow["db_migrate_to_0"] = time.Minute
	w.configure(`rsc="g" node="n3"`, `rsc="g" node="n1"`)
	w.await("the migration begins", func() bool { return w.ran("n3", "db_migrate_to_0") == 1 })
	w.crash("n1", "n2", "n3")
	w.pass(time.Second)
	w.boot("n1")
	w.publish(exclusion.Terms{})
	announced := w.ran("n1", "db_migrate_expect_0")
	w.view("n2", "n1", "n3")
	w.pass(10 * time.Second)
	if got := w.ran("n1", "db_migrate_expect_0") - announced; got != 1 {
		t.Errorf("the target was told %d times\n%s", got, strings.Join(w.log, "\n"))
	}
}

// migratingWorld has a guest in a slow migration from one node to another.
func migratingWorld(t *testing.T, device bool, source, target string) *world {
	w := withN1(t, device)
	w.configure(`rsc="g" node="n3"`, `rsc="g" node="`+source+`"`, `</constraints>`, `<rsc_location id="l2" rsc="g" node="n2" score="50"/></constraints>`)
	w.awaitOwners("app", source)
	w.configure(`<nvpair id="db-r"`, `<nvpair id="db-a" name="allow-migrate" value="true"/><nvpair id="db-r"`)
	w.nodes[source].slow["db_migrate_to_0"] = 15 * time.Second
	w.configure(`rsc="g" node="`+source+`"`, `rsc="g" node="`+target+`"`)
	w.await("the migration begins", func() bool { return w.ran(source, "db_migrate_to_0") == 1 })
	w.pass(time.Second)
	return w
}

func TestMigrationFromALostSourceIsAnnouncedAgain(t *testing.T) {
	for evidence, device := range map[string]bool{"lease": false, "fencing": true} {
		t.Run(evidence, func(t *testing.T) {
			w := migratingWorld(t, device, "n1", "n3")
			if device {
				w.publish(exclusion.Terms{Mode: exclusion.ByDevice, Holds: map[string]time.Duration{"db": exclusion.Unbounded}})
			}
			w.boot("n3")
			announced := w.ran("n3", "db_migrate_expect_0")
			w.loseN1(device)
			w.pass(5 * time.Second)
			if got := w.ran("n3", "db_migrate_expect_0") - announced; got != 1 {
				t.Errorf("the target was told %d times\n%s", got, strings.Join(w.log, "\n"))
			}
		})
	}
}

func TestFailedMigrationIsAnnouncedAgainUntilTheSourceHasStopped(t *testing.T) {
	w := migratingWorld(t, false, "n3", "n1")
	source := w.nodes["n3"]
	source.fail["db_migrate_to_0"], source.slow["db_stop_0"] = lrmcore.ErrGeneric, 15*time.Second
	w.crash("n1", "n2", "n3")
	w.expired["n1"] = true
	w.configure(`rsc="g" node="n1"`, `rsc="g" node="n3"`)
	w.await("the source is stopping", func() bool { return w.ran("n3", "db_stop_0") == 1 })
	w.boot("n1")
	w.publish(exclusion.Terms{})
	announced := w.ran("n1", "db_migrate_expect_0")
	w.view("n2", "n1", "n3")
	w.awaitOwners("app", "n3")
	w.boot("n1")
	w.view("n2", "n1", "n3")
	w.pass(5 * time.Second)
	if got := w.ran("n1", "db_migrate_expect_0") - announced; got != 1 {
		t.Errorf("the target was told %d times\n%s", got, strings.Join(w.log, "\n"))
	}
}

func TestOrdinaryStartOfAGuestProbesNoOtherNode(t *testing.T) {
	w := withN1(t, false)
	w.configure(`<nvpair id="db-r"`, `<nvpair id="db-a" name="allow-migrate" value="true"/><nvpair id="db-r"`, `rsc="g" node="n3"`, `rsc="g" node="n1"`,
		`</constraints>`, `<rsc_location id="l2" rsc="g" node="n3" score="50"/></constraints>`)
	w.awaitOwners("app", "n1")
	probes := w.ran("n2", "db_monitor_0")
	w.loseN1(false)
	w.expired["n1"] = true
	w.awaitOwners("app", "n3")
	w.configure(changeDB...)
	w.await("the guest is restarted", func() bool { return w.ran("n3", "db_start_0") == 3 })
	if more := w.ran("n2", "db_monitor_0") - probes; more != 0 {
		t.Errorf("a node that never had the guest was probed %d more times", more)
	}
}

func TestFailedAnnouncementDoesNotHoldUpTheRecovery(t *testing.T) {
	w := migratingWorld(t, true, "n1", "n3")
	w.boot("n3")
	w.nodes["n3"].fail["db_migrate_expect_0"] = lrmcore.ErrInstalled
	w.loseN1(true)
	w.power = w.powerOff
	w.awaitOwners("app", "n2")
}

// The stop of the first guest on its source waits for the second, so it is still due in the new view.
func TestOrderedGuestIsNotRestartedByANewView(t *testing.T) {
	for _, slow := range []string{"vb_migrate_to_0", "vb_stop_0"} {
		w := newWorld(t, "n1", "n2", "n3")
		w.beforeEdit = func() { w.publish(exclusion.Terms{}) }
		guest := func(id string) string {
			return `<primitive id="` + id + `" class="ocf" provider="test" type="vm"><meta_attributes id="` + id + `-m">
<nvpair id="` + id + `-a" name="allow-migrate" value="true"/></meta_attributes></primitive>`
		}
		w.configure(`</resources>`, guest("va")+guest("vb")+`</resources>`, `</constraints>`,
			`<rsc_location id="la" rsc-pattern="^v[ab]" node="n3" score="100"/><rsc_order id="o" first="va" then="vb"/></constraints>`)
		w.view("n2", "n1", "n3")
		w.awaitOwners("vb", "n3")
		w.nodes["n3"].slow[slow] = 10 * time.Second
		w.configure(`b]" node="n3"`, `b]" node="n2"`)
		w.await(slow+" begins", func() bool { return w.ran("n3", slow) == 1 })
		w.view("n2", "n1", "n3")
		w.await("the guests are stopped on their source", func() bool { return w.ran("n3", "va_stop_0")+w.ran("n3", "vb_stop_0") == 2 })
		w.pass(15 * time.Second)
		if w.want("vb", "n2"); w.ran("n2", "vb_start_0") > 0 {
			t.Errorf("a new view during %s has restarted the guest", slow)
		}
	}
}
