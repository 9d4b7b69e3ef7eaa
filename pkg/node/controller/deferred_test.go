package controller

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

var (
	banDB     = []string{`</constraints>`, `<rsc_location id="ban" rsc="db" node="n3" score="-INFINITY"/></constraints>`}
	changeDB  = []string{`value="first"`, `value="second"`}
	disableDB = []string{`value="Started"`, `value="Stopped"`}
)

// withoutN1 has db and its dependant app on n3, and n1 lost with its lease still running.
// With a device, the lease is over but the fencing fails.
func withoutN1(t *testing.T, device bool) *world {
	w := withN1(t, device)
	w.loseN1(device)
	return w
}

func withN1(t *testing.T, device bool) *world {
	w, terms := newWorld(t, "n1", "n2", "n3"), exclusion.Terms{}
	if device {
		w = deviceWorld(t, "n1 n2 n3", "n1", "n2", "n3")
		terms = exclusion.Terms{Mode: exclusion.ByDevice, Holds: map[string]time.Duration{"ip": exclusion.Unbounded}}
	}
	w.beforeEdit = func() { w.publish(terms) }
	w.configure(`</resources>`, `<group id="g"><primitive id="db" class="ocf" provider="test" type="db">
<meta_attributes id="db-m"><nvpair id="db-r" name="target-role" value="Started"/></meta_attributes>
<instance_attributes id="db-p"><nvpair id="db-d" name="dir" value="first"/></instance_attributes>
<operations><op id="db-mon" name="monitor" interval="5s"/></operations></primitive>
<primitive id="app" class="ocf" provider="test" type="app"/></group></resources>`,
		`</constraints>`, `<rsc_location id="l3" rsc="g" node="n3" score="100"/></constraints>`)
	w.view("n2", "n1", "n3")
	w.awaitOwners("app", "n3")
	w.pass(time.Second)
	return w
}

func (w *world) loseN1(device bool) {
	w.power = func(string, *fencing.Order) error { return errBroken }
	w.crash("n1", "n2", "n3")
	if device {
		w.expired["n1"] = true
	}
}

func TestWorkingServiceRunsUntilItsStartMayBegin(t *testing.T) {
	for name, c := range map[string]struct {
		device bool
		edit   []string
		owner  string
	}{
		"move, lease":      {false, banDB, "n2"},
		"move, fencing":    {true, banDB, "n2"},
		"restart, lease":   {false, changeDB, "n3"},
		"restart, fencing": {true, changeDB, "n3"},
	} {
		t.Run(name, func(t *testing.T) {
			w := withoutN1(t, c.device)
			w.configure(c.edit...)
			w.pass(20 * time.Second)
			if w.ran("n3", "app_stop_0") > 0 {
				t.Fatalf("the group was stopped before its start could begin\n%s", strings.Join(w.log, "\n"))
			}
			w.expired["n1"], w.power = true, w.powerOff
			w.await("db is stopped", func() bool { return w.ran("n3", "db_stop_0") == 1 })
			w.awaitOwners("app", c.owner)
			w.want("db", c.owner)
		})
	}
}

func TestNeededStopIsNotDeferred(t *testing.T) {
	for name, cause := range map[string]func(*world){
		"disabled": func(w *world) { w.configure(disableDB...) },
		"leaving":  func(w *world) { w.nodes["n3"].m.Shutdown(w.now) },
		"failed":   func(w *world) { w.fail("n3", "db") },
		"active twice": func(w *world) {
			w.boot("n2")
			w.nodes["n2"].running["db"] = true
			w.publish(exclusion.Terms{})
			w.view("n3", "n2")
		},
	} {
		for evidence, device := range map[string]bool{"lease": false, "fencing": true} {
			t.Run(name+", "+evidence, func(t *testing.T) {
				w := withoutN1(t, device)
				cause(w)
				w.awaitOwners("db", "")
				w.awaitOwners("app", "")
			})
		}
	}
}

// primaryWithoutN1 has db promoted on n3, with n2 as its successor, and n1 lost with its lease still running.
func primaryWithoutN1(t *testing.T) *world {
	w := withPrimary(t)
	w.crash("n1", "n2", "n3")
	w.pass(time.Second)
	return w
}

func withPrimary(t *testing.T) *world {
	w := newWorld(t, "n1", "n2", "n3")
	w.shared = map[string]bool{"db": true}
	w.beforeEdit = func() { w.publish(exclusion.Terms{}) }
	w.configure(`</resources>`, promotable, `<nvpair id="dbs-p"`, `<nvpair id="dbs-n" name="notify" value="true"/><nvpair id="dbs-p"`,
		`type="db"/>`, `type="db"><operations><op id="db-p" name="monitor" interval="5s" role="Promoted"/><op id="db-u" name="monitor" interval="6s" role="Unpromoted"/></operations></primitive>`)
	w.view("n2", "n1", "n3")
	w.awaitOwners("db", "n1 n2 n3")
	w.nodes["n3"].m.Attribute(w.now, "master-db", ptr("10"))
	w.awaitOwners("db promoted", "n3")
	w.nodes["n2"].m.Attribute(w.now, "master-db", ptr("5"))
	w.pass(time.Second)
	return w
}

var banPrimary = []string{`</constraints>`, `<rsc_location id="ban" rsc="dbs" node="n3" score="-INFINITY"/></constraints>`}

// An agent may make its primary read-only when it is notified of the demotion.
func TestPrimaryIsLeftAloneUntilThePromotionMayBegin(t *testing.T) {
	w := primaryWithoutN1(t)
	before := w.logLines("Initiating action")
	w.configure(banPrimary...)
	w.pass(20 * time.Second)
	if w.logLines("Initiating action") > before {
		t.Errorf("a monitor was cancelled or an instance notified\n%s", strings.Join(w.log, "\n"))
	}
	w.want("db promoted", "n3")
	w.expired["n1"] = true
	w.awaitOwners("db promoted", "n2")
	w.awaitOwners("db", "n2")
}

// Only the start of the dependant waits for n1. The demotion waits for its stop.
func TestPrimaryIsLeftAloneWhileItsDependantWaits(t *testing.T) {
	w := primaryWithoutN1(t)
	w.expired["n1"] = true
	w.configure(`</resources>`, `<primitive id="app" class="ocf" provider="test" type="app"/></resources>`, `</constraints>`,
		`<rsc_order id="needs" first="dbs" first-action="promote" then="app" then-action="start"/>
<rsc_colocation id="with" rsc="app" with-rsc="dbs" with-rsc-role="Promoted" score="INFINITY"/></constraints>`)
	w.awaitOwners("app", "n3")
	w.beforeEdit = func() {
		w.publish(exclusion.Terms{Holds: map[string]time.Duration{"st": 2 * time.Minute}, ByStop: map[string]bool{"st": true}})
	}
	w.configure(`</resources>`, `<primitive id="st" class="ocf" provider="test" type="st"/></resources>`,
		`</constraints>`, `<rsc_order id="after" first="st" then="app" kind="Optional"/></constraints>`)
	w.pass(time.Second)
	before := w.logLines("Initiating action")
	w.configure(banPrimary...)
	w.pass(20 * time.Second)
	if w.logLines("Initiating action") > before {
		t.Errorf("a monitor was cancelled or an instance notified\n%s", strings.Join(w.log, "\n"))
	}
	w.awaitOwners("app", "n2")
}

func TestInstanceInTheWrongRoleIsNotWorking(t *testing.T) {
	for node, monitor := range map[string]string{"n3": "db_monitor_5000", "n2": "db_monitor_6000"} {
		t.Run(node, func(t *testing.T) {
			w := primaryWithoutN1(t)
			n, rc := w.nodes[node], lrmcore.OK
			if node == "n2" {
				rc = lrmcore.RunningPromoted
			}
			n.calls++
			n.m.Result(w.now, &lrmcore.Result{Op: n.ops[monitor], CallID: n.calls, RC: rc, Status: lrmcore.Done, LastRun: w.now, LastRCChange: w.now})
			w.await("it is demoted", func() bool { return w.ran(node, "db_demote_0") > 0 })
		})
	}
}

func TestServiceWaitsWithTheStartThatItIsOrderedAfter(t *testing.T) {
	w := withoutN1(t, false)
	w.beforeEdit = func() {
		w.publish(exclusion.Terms{Holds: map[string]time.Duration{"ip": time.Minute}, ByStop: map[string]bool{"ip": true}})
	}
	w.configure(append(banDB, `</constraints>`, `<rsc_order id="after" first="ip" then="g" kind="Optional"/></constraints>`)...)
	w.expired["n1"] = true
	w.pass(30 * time.Second)
	w.want("ip", "")
	w.want("app", "n3")
	w.awaitOwners("app", "n2")
}

func TestOnlyANeededStopOfACloneEndsItsDependantEarly(t *testing.T) {
	for name, c := range map[string]struct{ where, owner string }{
		"on one node": {`node="n3" score="-INFINITY"/>`, "n3"},
		"everywhere":  {`><rule id="all" score="-INFINITY"><expression id="all-e" attribute="#uname" operation="defined"/></rule></rsc_location>`, ""},
	} {
		t.Run(name, func(t *testing.T) {
			w := withoutN1(t, false)
			w.shared, w.expired["n1"] = map[string]bool{"base": true}, true
			w.configure(`</resources>`, `<clone id="bases"><meta_attributes id="b-m"><nvpair id="b-i" name="interleave" value="true"/></meta_attributes>
<primitive id="base" class="ocf" provider="test" type="base"/></clone></resources>`,
				`</constraints>`, `<rsc_order id="after" first="bases" then="g" kind="Optional"/></constraints>`)
			w.awaitOwners("base", "n2 n3")
			w.pass(time.Second)
			delete(w.expired, "n1")
			w.configure(append(banDB, `</constraints>`, `<rsc_location id="off" rsc="bases" `+c.where+`</constraints>`)...)
			w.pass(20 * time.Second)
			w.want("app", c.owner)
			w.expired["n1"] = true
			w.awaitOwners("app", "n2")
		})
	}
}

// The address needs the room that the group has on n3.
func TestDeferredStopHoldsUpNoOtherStart(t *testing.T) {
	size := func(id string) string {
		return `<utilization id="` + id + `-u"><nvpair id="` + id + `-cpu" name="cpu" value="1"/></utilization>`
	}
	for evidence, device := range map[string]bool{"deadline": false, "fencing": true} {
		t.Run(evidence, func(t *testing.T) {
			w := withoutN1(t, device)
			if !device {
				w.beforeEdit = func() {
					w.publish(exclusion.Terms{Holds: map[string]time.Duration{"ip": exclusion.Unbounded}, ByStop: map[string]bool{"ip": true}})
				}
			}
			w.configure(append(banDB, `<nvpair id="o-s"`, `<nvpair id="o-u" name="placement-strategy" value="utilization"/><nvpair id="o-s"`,
				`</resources>`, `<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr"><instance_attributes id="v-p"><nvpair id="v-ip" name="ip" value="10.0.0.2"/></instance_attributes>`+size("vip")+`</primitive></resources>`,
				`<instance_attributes id="db-p">`, size("db")+`<instance_attributes id="db-p">`,
				`uname="n2"/>`, `uname="n2">`+size("n2")+`</node>`, `uname="n3"/>`, `uname="n3">`+size("n3")+`</node>`,
				`</constraints>`, `<rsc_location id="v" rsc="vip" node="n3" score="INFINITY"/><rsc_order id="after" first="ip" then="g" kind="Optional"/></constraints>`)...)
			w.expired["n1"] = true
			w.awaitOwners("vip", "n3")
		})
	}
}

// Its start waits for the migration, which no start follows on the source.
func TestDependantRunsUntilTheMigrationMayBegin(t *testing.T) {
	for evidence, device := range map[string]bool{"lease": false, "fencing": true} {
		t.Run(evidence, func(t *testing.T) {
			w := withoutN1(t, device)
			w.configure(append(banDB, `<nvpair id="db-r"`, `<nvpair id="db-a" name="allow-migrate" value="true"/><nvpair id="db-r"`)...)
			w.pass(20 * time.Second)
			w.want("app", "n3")
			w.expired["n1"], w.power = true, w.powerOff
			w.awaitOwners("app", "n2")
			if w.ran("n2", "db_migrate_from_0") != 1 {
				t.Error("db has not migrated")
			}
		})
	}
}

func TestRestartForUnfencingWaitsForALostNode(t *testing.T) {
	w := withoutN1(t, true)
	w.power = func(by string, o *fencing.Order) error {
		if o.Target == "n1" {
			return errBroken
		}
		return nil
	}
	w.configure(`<instance_attributes id="fence-p">`, `<meta_attributes id="fence-m"><nvpair id="fence-u" name="provides" value="unfencing"/></meta_attributes><instance_attributes id="fence-p">`)
	w.pass(10 * time.Second)
	w.with("ipaddr", "10.9.8.7")
	w.pass(20 * time.Second)
	if w.ran("n3", "app_stop_0") > 0 {
		t.Fatalf("the group was stopped before its start could begin\n%s", strings.Join(w.log, "\n"))
	}
	if err := w.confirm("n2", "n1"); err != nil {
		t.Fatal(err)
	}
	w.await("the group restarts", func() bool { return w.ran("n3", "app_stop_0") > 0 && w.owners("app") == "n3" })
}

func TestWaitingMoveDoesNotBeginTowardsASilentNode(t *testing.T) {
	w := withoutN1(t, false)
	w.configure(banDB...)
	w.pass(time.Second)
	w.expired["n1"], w.unheard = true, "n2"
	w.pass(5 * time.Second)
	w.want("app", "n3")
	w.unheard = ""
	w.awaitOwners("app", "n2")
}

func TestMovesWaitForASilentMemberTogetherOrNotAtAll(t *testing.T) {
	moveIP := []string{`rsc="ip" node="n3"`, `rsc="ip" node="n2"`}
	moveGroup := []string{`</constraints>`, `<rsc_location id="next" rsc="g" node="n2" score="INFINITY"/></constraints>`}
	for name, c := range map[string]struct {
		before  func(*world)
		edit    []string
		ip, app string
	}{
		"an address":   {edit: moveIP, ip: "n2", app: "n3"},
		"with a group": {edit: slices.Concat(moveIP, moveGroup), ip: "n3", app: "n3"},
		"beside an unrelated start": {ip: "n3", app: "n3",
			edit: slices.Concat(moveGroup, []string{`</resources>`, `<primitive id="web" class="ocf" provider="test" type="web"/></resources>`})},
		"a group whose member is down": {edit: slices.Concat(moveGroup, []string{`<nvpair id="app-r" name="target-role" value="Stopped"/>`, ``}), ip: "n3", app: "n2",
			before: func(w *world) {
				w.configure(`type="app"/>`, `type="app"><meta_attributes id="app-m"><nvpair id="app-r" name="target-role" value="Stopped"/></meta_attributes></primitive>`)
				w.awaitOwners("app", "")
			}},
	} {
		t.Run(name, func(t *testing.T) {
			w := withoutN1(t, false)
			w.boot("n1")
			w.publish(exclusion.Terms{})
			w.view("n2", "n1", "n3")
			w.configure(`rsc="ip" node="n1"`, `rsc="ip" node="n3"`)
			w.awaitOwners("ip", "n3")
			if c.before != nil {
				c.before(w)
			}
			w.unheard = "n1"
			w.configure(c.edit...)
			w.pass(5 * time.Second)
			w.want("ip", c.ip)
			w.want("app", c.app)
			w.unheard = ""
			w.await("all has moved", func() bool { return w.owners("ip") == "n2" || w.owners("app") == "n2" })
		})
	}
}

func TestBegunMoveDoesNotWaitForASilentMember(t *testing.T) {
	w := withoutN1(t, false)
	w.boot("n1")
	w.publish(exclusion.Terms{})
	w.view("n2", "n1", "n3")
	w.nodes["n3"].slow["app_stop_0"] = 3 * time.Second
	w.configure(`</constraints>`, `<rsc_location id="next" rsc="g" node="n2" score="INFINITY"/></constraints>`)
	w.await("app stops", func() bool { return w.ran("n3", "app_stop_0") == 1 })
	w.unheard = "n1"
	w.configure(`rsc="ip" node="n1" score="200"`, `rsc="ip" node="n1" score="300"`)
	w.awaitOwners("app", "n2")
}

// The start of a plain address waits for no fencing.
func TestAddressWaitsWithTheServiceThatMustBeWithIt(t *testing.T) {
	for _, colocation := range []string{`rsc="g" with-rsc="vip"`, `rsc="vip" with-rsc="g"`} {
		w := withoutN1(t, true)
		w.configure(`</resources>`, `<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr"><instance_attributes id="v-p"><nvpair id="v-ip" name="ip" value="10.0.0.2"/></instance_attributes></primitive></resources>`,
			`</constraints>`, `<rsc_location id="v" rsc="vip" node="n3" score="100"/></constraints>`)
		w.awaitOwners("vip", "n3")
		w.configure(append(banDB, `rsc="vip" node="n3"`, `rsc="vip" node="n2"`, `</constraints>`, `<rsc_colocation id="c" `+colocation+` score="INFINITY"/></constraints>`)...)
		w.pass(20 * time.Second)
		w.want("vip", "n3")
		w.want("app", "n3")
		w.power = w.powerOff
		w.awaitOwners("app", "n2")
		w.awaitOwners("vip", "n2")
	}
}

// fail ends a resource behind the cluster's back.
func (w *world) fail(node, id string) {
	delete(w.nodes[node].running, id)
	w.repeatMonitor(node, id)
}

func monitored(id string) string {
	return `<primitive id="` + id + `" class="ocf" provider="test" type="` + id + `"><operations><op id="` + id + `-mon" name="monitor" interval="5s"/></operations></primitive>`
}

func TestWaitingServiceStopsOnlyForTheCloneInstancesOfItsOwnNode(t *testing.T) {
	clone := func(id, child string) string {
		return `<clone id="` + id + `"><meta_attributes id="` + id + `-m"><nvpair id="` + id + `-i" name="interleave" value="true"/></meta_attributes>` + child + `</clone>`
	}
	chain := `<rsc_order id="lower" first="bases" then="needed"/><rsc_colocation id="on" rsc="needed" with-rsc="bases" score="INFINITY"/>`
	standby := []string{`uname="n3"/>`, `uname="n3"><instance_attributes id="n3-a"><nvpair id="n3-s" name="standby" value="on"/></instance_attributes></node>`}
	for name, c := range map[string]struct {
		clones, constraints string
		edit                []string
	}{
		"clone":               {clone("needed", monitored("base")), "", banDB},
		"standby":             {clone("needed", monitored("base")), "", standby},
		"cloned group":        {clone("needed", `<group id="both">`+monitored("base")+monitored("upper")+`</group>`), "", banDB},
		"two clones":          {clone("bases", monitored("base")) + clone("needed", monitored("upper")), chain, banDB},
		"two clones, standby": {clone("bases", monitored("base")) + clone("needed", monitored("upper")), chain, standby},
	} {
		for evidence, device := range map[string]bool{"lease": false, "fencing": true} {
			t.Run(name+", "+evidence, func(t *testing.T) {
				w := withN1(t, device)
				w.shared = map[string]bool{"base": true, "upper": true}
				w.configure(`</resources>`, c.clones+`</resources>`, `</constraints>`,
					c.constraints+`<rsc_order id="after" first="needed" then="g"/><rsc_colocation id="with" rsc="g" with-rsc="needed" score="INFINITY"/></constraints>`)
				w.awaitOwners("base", "n1 n2 n3")
				w.pass(time.Second)
				w.want("app", "n3")
				w.loseN1(device)
				w.configure(c.edit...)
				w.pass(time.Second)
				w.fail("n2", "base")
				w.pass(10 * time.Second)
				if w.want("app", "n3"); w.ran("n2", "base_stop_0") != 1 {
					t.Errorf("the failed instance was not stopped\n%s", strings.Join(w.log, "\n"))
				}
				w.fail("n3", "base")
				w.await("the group stops with its instance", func() bool { return w.owners("db") == "" })
				w.expired["n1"], w.power = true, w.powerOff
				w.awaitOwners("app", "n2")
			})
		}
	}
}

func TestPrimaryIsLeftAloneWhenItsSuccessorFails(t *testing.T) {
	w := primaryWithoutN1(t)
	w.configure(banPrimary...)
	w.pass(time.Second)
	n := w.nodes["n2"]
	n.calls++
	n.m.Result(w.now, &lrmcore.Result{Op: n.ops["db_monitor_6000"], CallID: n.calls, RC: lrmcore.NotRunning, Status: lrmcore.Done, LastRun: w.now, LastRCChange: w.now})
	w.pass(20 * time.Second)
	w.want("db promoted", "n3")
	w.expired["n1"] = true
	w.awaitOwners("db promoted", "n2")
}

func TestPrimaryIsLeftAloneWhenWhatItNeedsFailsOnAnotherNode(t *testing.T) {
	for name, c := range map[string]struct {
		interleave, notify string
		edit               []string
	}{
		"restart":           {"false", "false", nil},
		"restart, notified": {"false", "true", nil},
		"move":              {"true", "false", banPrimary},
		"move, notified":    {"true", "true", banPrimary},
	} {
		t.Run(name, func(t *testing.T) {
			w := primaryWithoutN1(t)
			w.shared["base"], w.expired["n1"] = true, true
			w.configure(`name="notify" value="true"/>`, `name="notify" value="`+c.notify+`"/><nvpair id="dbs-i" name="interleave" value="`+c.interleave+`"/>`,
				`</resources>`, `<clone id="bases">`+monitored("base")+`</clone></resources>`)
			w.awaitOwners("base", "n2 n3")
			w.configure(`</constraints>`, `<rsc_order id="after" first="bases" then="dbs"/><rsc_colocation id="with" rsc="dbs" with-rsc="bases" score="INFINITY"/></constraints>`)
			w.pass(time.Second)
			w.boot("n1")
			w.publish(exclusion.Terms{})
			w.view("n2", "n1", "n3")
			w.awaitOwners("db", "n1 n2 n3")
			w.pass(time.Second)
			w.want("db promoted", "n3")
			w.crash("n1", "n2", "n3")
			delete(w.expired, "n1")
			w.configure(c.edit...)
			w.pass(time.Second)
			stops := w.ran("n2", "base_stop_0")
			w.fail("n2", "base")
			w.pass(20 * time.Second)
			if w.want("db promoted", "n3"); c.notify == "false" && w.ran("n2", "base_stop_0") == stops {
				t.Error("the failed instance was not stopped")
			}
			w.fail("n3", "base")
			w.awaitOwners("db promoted", "")
			w.expired["n1"] = true
			w.await("there is a primary", func() bool { return w.owners("db promoted") != "" })
		})
	}
}
