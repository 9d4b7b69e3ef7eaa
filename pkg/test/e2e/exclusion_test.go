package e2e

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/test/rack"
	"github.com/quorate/quorate/pkg/test/workload"
)

// TestExclusion checks the rules of docs/exclusion.md on services that write to a
// shared disk. See racked for what is checked in every case.
func TestExclusion(t *testing.T) {
	t.Parallel()
	db := func(stopSeconds int, release time.Duration) []workload.Writer {
		return []workload.Writer{{ID: "db", StopSeconds: stopSeconds, ReleaseTimeout: release}}
	}
	const hanging = 100
	cases := []struct {
		name  string
		setup rackedSetup
		run   func(*racked)
	}{
		{"unequal timers", rackedSetup{timers: "keepalive 4\ndeadtime 9\n"}, (*racked).unequalTimers},
		{"device fails", rackedSetup{device: true, writers: db(3, 0)}, (*racked).deviceFails},
		{"device fails under freeze", rackedSetup{device: true, policy: "freeze", writers: db(0, 0)}, (*racked).deviceFailsFrozen},
		{"short outage with a device", rackedSetup{device: true, grouped: true, writers: db(0, 0)}, (*racked).shortOutage},
		{"long outage with a device", rackedSetup{device: true, writers: db(3, 0)}, (*racked).longOutage},
		{"long outage spares clones", rackedSetup{}, (*racked).clonesAreNotForced},
		{"lease returns during a stop", rackedSetup{writers: db(9, 7*time.Second)}, (*racked).leaseReturns},
		{"release-timeout", rackedSetup{writers: append(db(4, 9*time.Second), workload.Writer{ID: "web"})}, (*racked).releaseTimeout},
		{"release-timeout with a watchdog", rackedSetup{watchdog: true, timers: watchdogTimers, writers: append(db(4, 9*time.Second), workload.Writer{ID: "web"})}, (*racked).releaseTimeout},
		{"force kills a daemonized service", rackedSetup{writers: db(hanging, 3*time.Second)}, (*racked).forceKills},
		{"reset when force fails", rackedSetup{writers: db(0, 0)}, (*racked).forceFails},
		{"hung daemon is restarted", rackedSetup{writers: db(hanging, 3*time.Second)}, (*racked).hungDaemon},
		{"daemon and guard hang", rackedSetup{watchdog: true, writers: db(0, 0)}, (*racked).bothHang},
		{"twin", rackedSetup{writers: db(0, 0)}, (*racked).twin},
		{"a replacement waits for a confirmation", rackedSetup{device: true, policy: "freeze", writers: db(0, 0)}, (*racked).replacementWaitsForConfirmation},
		{"a replacement waits for the deadline", rackedSetup{writers: db(9, 14*time.Second)}, (*racked).replacementWaitsForDeadline},
		{"a replaced machine stays out", rackedSetup{device: true}, (*racked).replacedStaysOut},
		{"restored nodes fence the holder", rackedSetup{device: true, policy: "freeze", writers: db(0, 0), timers: rackedTimers + "initdead 6\n"}, (*racked).restoredNodesFence},
		{"a restore into empty nodes waits", rackedSetup{policy: "freeze", writers: db(0, 0), timers: rackedTimers + "initdead 6\n"}, (*racked).restoreIntoEmptyNodes},
		{"a member restarts beside an ignored machine", rackedSetup{device: true, writers: db(0, 0)}, (*racked).restartBesideAStranger},
		{"cluster stop", rackedSetup{writers: db(5, 0)}, (*racked).clusterStop},
		{"node maintenance", rackedSetup{grouped: true, writers: db(0, 0)}, (*racked).nodeMaintenance},
		{"restart keeps attributes", rackedSetup{writers: db(0, 0)}, (*racked).restartKeepsAttributes},
		{"edit outlives the DC", rackedSetup{}, (*racked).editOutlivesDC},
		{"a monitor's score outlives an outage", rackedSetup{}, (*racked).scoreOutlivesOutage},
		{"promotable is turned off and on", rackedSetup{}, (*racked).promotableTurnedOff},
		{"stop needs a demotion", rackedSetup{}, (*racked).stopNeedsDemotion},
		{"renamed during a partition", rackedSetup{writers: db(9, 14*time.Second)}, (*racked).renamedDuringAPartition},
		{"restarts postpone no takeover", rackedSetup{writers: db(0, 15*time.Second)}, (*racked).restartsPostponeNothing},
		{"unmanaged keeps what it needs", rackedSetup{grouped: true, writers: db(0, 0)}, (*racked).unmanagedKeepsWhatItNeeds},
		{"started at boot without quorum", rackedSetup{writers: db(0, 0)}, (*racked).startedAtBoot},
		{"members agree on a node that left", rackedSetup{device: true}, (*racked).membersAgreeOnANodeThatLeft},
		{"daemon killed during a long stop", rackedSetup{writers: db(9, 0)}, (*racked).killedDuringAStop},
		{"the risk of a reset is shown", rackedSetup{}, (*racked).resetRiskIsShown},
		{"v1 force", rackedSetup{v1: true, timers: "keepalive 200ms\ndeadtime 6\n", writers: db(hanging, 0)}, (*racked).forceKills},
		{"v1 reset", rackedSetup{v1: true, writers: db(0, 0)}, (*racked).forceFails},
		{"v1 cluster stop", rackedSetup{v1: true, writers: db(5, 0)}, (*racked).clusterStop},
	}
	// The cases mostly wait, so more run at once than -parallel would allow.
	var wg sync.WaitGroup
	slots := make(chan struct{}, 4)
	for _, tc := range cases {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			t.Run(tc.name, func(t *testing.T) { runRacked(t, tc.setup, tc.run) })
		})
	}
	wg.Wait()
}

// The others' deadtime becomes shorter than the holder's keepalive.
func (c *racked) unequalTimers() {
	for _, name := range directors[1:] {
		c.write(name, "/etc/ha.d/ha.cf", rackedSetup{}.haCf(), 0o600)
		c.ok(name, "quorate", "reload")
		c.says(name, []string{"cl_status", "hbparameter", "-p", "keepalive"}, "200")
		c.formed(directors...)
	}
	holdFor(3)
	c.addressStayed()
	c.disconnect(holder)
	c.ownedByOther(floating, holder)
}

// The address moves without fencing; the service waits for it, even once stopped.
func (c *racked) deviceFails() {
	c.rack.DeviceFails.Store(true)
	c.disconnect(holder)
	c.ownedByOther(floating, holder)
	c.firstRunIs("db", workload.Stopped)
	if runs := c.runs("db"); len(runs) != 1 {
		c.t.Fatalf("takeover without evidence: %v", runs)
	}
	c.says(bystander, []string{"crm_mon", "-1"}, holder+": UNCLEAN")
	c.rack.DeviceFails.Store(false)
	c.resetBy(rack.ByDevice)
	c.takenOver("db")
}

func (c *racked) deviceFailsFrozen() {
	c.rack.DeviceFails.Store(true)
	c.disconnect(holder)
	holdFor(2.5)
	c.neverStopped("db")
	c.check(c.nodes[holder].Crash())
	c.ok(bystander, "stonith_admin", "--confirm", holder)
	c.takenOver("db")
}

func (c *racked) shortOutage() {
	end := time.Now().Add(rackedDeadtime * 7 / 10)
	reconnect := c.disconnect(directors...)
	time.Sleep(time.Until(end))
	reconnect()
	if late := time.Since(end); late > rackedDeadtime/10 {
		c.t.Logf("the outage lasted %v too long", late)
		c.mistimed = true
		return
	}
	holdFor(1)
	c.neverStopped("db")
	c.owned(floating, holder)
}

func (c *racked) longOutage() {
	reconnect := c.disconnect(directors...)
	c.firstRunIs("db", workload.Stopped)
	reconnect()
	c.writesOn("db", directors...)
	c.formed(directors...)
}

func (c *racked) clonesAreNotForced() {
	c.ok(holder, "cibadmin", "-C", "-o", "resources", "-X", `<clone id="apps">`+workload.Writer{ID: "app", StopSeconds: 3}.XML()+`</clone>`)
	instances := func(phase workload.Phase) {
		c.until("three instances "+string(phase), func() (bool, string) {
			runs := slices.DeleteFunc(c.runs("app"), func(r workload.Run) bool { return r.Phase != phase })
			return len(runs) == 3, fmt.Sprint(c.runs("app"))
		})
	}
	instances(workload.Running)
	c.idle()
	reconnect := c.disconnect(directors...)
	instances(workload.Stopped)
	reconnect()
	instances(workload.Running)
}

// The stop outlasts its deadline, which no longer applies.
func (c *racked) leaseReturns() {
	reconnect := c.disconnect(directors...)
	c.firstRunIs("db", workload.Stopping)
	reconnect()
	c.writesOn("db", directors...)
	c.stoppedCleanly("db")
	c.idle()
	if status := c.ok(bystander, "crm_mon", "-1", "-f"); strings.Contains(status, "fail-count") || strings.Contains(status, "FAILED") {
		c.t.Errorf("the stop counts as a failure:\n%s", status)
	}
}

func (c *racked) releaseTimeout() {
	c.says(bystander, []string{"quorate", "why", "db"}, "If "+holder+" loses quorum while it runs db:", "set-up: ", "deadline: ", "exclusion: guaranteed")
	c.says(bystander, []string{"quorate", "why", "--json", "vip"}, `"exclusion": [`, "the address is removed within")
	lost := time.Now()
	c.disconnect(holder)
	c.ownedByOther(floating, holder)
	web, db := c.takenOver("web"), c.takenOver("db")
	c.stoppedCleanly("db")
	deadline := lost.Add(c.setup.writers[0].ReleaseTimeout)
	history := c.sampler.History()
	if address := history[len(history)-1].At; address.After(deadline) || web.First.After(deadline) || db.First.Before(deadline) {
		c.t.Errorf("only db should wait for its release-timeout; the address took %v, web %v, db %v",
			address.Sub(lost), web.First.Sub(lost), db.First.Sub(lost))
	}
}

func (c *racked) forceKills() {
	c.disconnect(holder)
	c.takenOver("db")
	c.says(holder, []string{workload.Agent, "db", "0", "status"}, "stopped")
}

func (c *racked) forceFails() {
	_, err := c.nodes[holder].Start(workload.Agent, "db", "0", "outside")
	c.check(err)
	c.disconnect(holder)
	c.resetBy(rack.BySelf)
	c.until("a new run of db", func() (bool, string) { return len(c.runs("db")) > 2, fmt.Sprint(c.runs("db")) })
}

// The guard kills the daemon and the init system starts a new one, which has no
// quorum and must meet the deadline of the old one.
func (c *racked) hungDaemon() {
	c.signal(holder, syscall.SIGSTOP)
	c.forceKills()
	c.ended(holder)
}

func (c *racked) bothHang() {
	c.ok(holder, "sh", "-c", fmt.Sprint("kill -STOP $(cat /run/heartbeat/guard.lock) ", c.daemons[holder].PID))
	c.resetBy(rack.ByWatchdog)
	c.until("a new run of db", func() (bool, string) { return len(c.runs("db")) > 1, fmt.Sprint(c.runs("db")) })
}

// A copy of the holder boots with its name and its state.
func (c *racked) twin() {
	const state = "/var/lib/heartbeat"
	c.addMachine("copy")
	c.check(os.CopyFS(c.nodes["copy"].Disk(state), os.DirFS(c.nodes[holder].Disk(state))))
	c.ok("copy", "hostname", holder)
	c.start("copy")
	holdFor(2)
	c.says(bystander, []string{"crm_mon", "-1"}, "192.168.68.214")
	c.check(c.nodes["copy"].Crash())
	c.formed(directors...)
	c.neverStopped("db")
	c.addressStayed()
}

// replaceHolder partitions the holder, and boots an empty machine with its name.
func (c *racked) replaceHolder() {
	c.addMachine("new")
	c.ok("new", "hostname", holder)
	c.disconnect(holder)
	c.start("new")
	c.says(bystander, []string{"crm_mon", "-1"}, "a machine with another store has the name "+holder)
}

func (c *racked) replacementWaitsForConfirmation() {
	c.rack.DeviceFails.Store(true)
	c.replaceHolder()
	c.neverStopped("db")
	c.check(c.nodes[holder].Crash())
	c.ok(bystander, "stonith_admin", "--confirm", holder)
	c.says("new", []string{"crm_node", "-q"}, "1")
}

func (c *racked) replacementWaitsForDeadline() {
	c.replaceHolder()
	c.says("new", []string{"crm_node", "-q"}, "1")
	c.firstRunIs("db", workload.Stopped)
}

// Only its replacement is there to tell the former holder.
func (c *racked) replacedStaysOut() {
	c.addMachine("new")
	c.ok("new", "hostname", holder)
	c.stop(holder)
	c.start("new")
	c.says("new", []string{"crm_mon", "-1"}, "Online: [ "+strings.Join(directors, " ")+" ]")
	c.ok("new", "crm_attribute", "-n", "cluster-delay", "-v", "61s") // follows the admission of its store
	others := slices.DeleteFunc(slices.Clone(directors), func(name string) bool { return name == holder })
	for _, name := range others {
		c.stop(name)
	}
	c.start(holder)
	c.says(holder, []string{"crm_mon", "-1"}, "has replaced this one")
	c.stop("new")
	c.start(others...)
	c.formed(others...)
	c.says(bystander, []string{"crm_mon", "-1"}, "a second machine uses the name "+holder)
}

// eraseOthers saves a backup on the other nodes, erases their state and partitions the holder.
func (c *racked) eraseOthers() (others []string) {
	others = slices.DeleteFunc(slices.Clone(directors), func(name string) bool { return name == holder })
	for _, name := range others {
		c.ok(name, "quorate", "backup", "/var/lib/backup.tar.gz")
		c.stop(name)
		c.ok(name, "sh", "-c", "rm -rf /var/lib/heartbeat/*")
	}
	c.disconnect(holder)
	return others
}

func (c *racked) restoreIntoEmptyNodes() {
	others := c.eraseOthers()
	c.start(others...)
	c.formed(others...)
	c.ok(others[0], "quorate", "restore", "/var/lib/backup.tar.gz")
	c.says(others[0], []string{"crm_mon", "-1r"}, "Unknown (may run on "+holder+")")
	holdFor(2)
	c.neverStopped("db")
}

func (c *racked) restoredNodesFence() {
	others := c.eraseOthers()
	for _, name := range others {
		c.ok(name, "quorate", "restore", "/var/lib/backup.tar.gz")
	}
	c.rack.DeviceFails.Store(true)
	c.start(others...)
	for _, name := range others {
		c.says(name, []string{"crm_mon", "-1r"}, "partition with quorum", "Unknown (may run on "+holder+")")
	}
	c.rack.DeviceFails.Store(false)
	c.resetBy(rack.ByDevice)
}

// The member hears a newer machine with the holder's name before it hears the holder.
func (c *racked) restartBesideAStranger() {
	c.addMachine("new")
	c.ok("new", "hostname", holder)
	c.start("new")
	c.says(bystander, []string{"crm_mon", "-1"}, "a second machine uses the name "+holder)
	for range 4 { // which of the two is heard first is chance
		c.ok(bystander, "quorate", "stop")
		c.ended(bystander)
		c.start(bystander)
		c.formed(directors...)
	}
	c.neverStopped("db")
}

func (c *racked) clusterStop() {
	for _, name := range slices.Backward(directors) {
		c.signal(name, syscall.SIGTERM)
	}
	for _, name := range directors {
		c.ended(name)
	}
	c.stoppedCleanly("db")
}

func (c *racked) nodeMaintenance() {
	c.ok(holder, "crm_attribute", "-N", holder, "-n", "maintenance", "-v", "true")
	c.says(holder, []string{"crm_mon", "-1"}, holder+": maintenance")
	c.idle()
	reconnect := c.disconnect(holder)
	holdFor(2)
	reconnect()
	c.says(bystander, []string{"crm_node", "-p"}, directors...)
	c.idle()
	c.neverStopped("db")
	c.addressStayed()
}

func (c *racked) restartKeepsAttributes() {
	c.ok(holder, "attrd_updater", "-n", "uplink", "-U", "1")
	c.ok(holder, "attrd_updater", "-n", "position", "-U", "42", "--private")
	c.says(bystander, []string{"crm_mon", "-1A"}, "uplink")
	c.ok(holder, "cibadmin", "-C", "-o", "constraints", "-X", `<rsc_location id="connected" rsc="db"><rule id="connected-rule" score="-INFINITY">
<expression id="connected-expr" attribute="uplink" operation="not_defined"/></rule></rsc_location>`)
	c.ok(holder, "quorate", "restart")
	holdFor(1.2)
	c.neverStopped("db")
	c.addressStayed()
	c.says(bystander, []string{"attrd_updater", "-Q", "-n", "position", "-N", holder}, `value="42"`)
}

// PAF sets a promotion score just when a node is lost, and hangs if that fails.
func (c *racked) editOutlivesDC() {
	dc := c.dc(directors...)
	c.disconnect(dc)
	c.ok(c.other(dc), "crm_attribute", "-N", dc, "-n", "score", "-v", "7")
	c.says(c.other(dc), []string{"crm_attribute", "-N", dc, "-n", "score", "-G"}, "value=7")
}

func (c *racked) scoreOutlivesOutage() {
	reconnect := c.disconnect(holder)
	c.says(holder, []string{"crm_mon", "-1"}, "nothing is decided here without quorum")
	const set = "OCF_RESKEY_CRM_meta_timeout=120000 crm_attribute -N " + holder + " -l forever -n master-pg -v 1000"
	if r := c.run(holder, "sh", "-c", set); r.code != exitcode.Quorum {
		c.t.Fatalf("only a monitor waits for quorum: %v", r)
	}
	_, err := c.nodes[holder].Start("sh", "-c", "OCF_RESKEY_CRM_meta_interval=3000 "+set)
	c.check(err)
	c.says(holder, []string{"pgrep", "-af", "^crm_attribute"}, "master-pg")
	reconnect()
	c.says(bystander, []string{"crm_attribute", "-N", holder, "-n", "master-pg", "-G"}, "value=1000")
}

func (c *racked) promoteHolder() {
	if _, err := os.Stat("/usr/lib/ocf/resource.d/pacemaker/Stateful"); err != nil {
		c.t.Skip("SKIPPED: pacemaker-resource-agents is not installed")
	}
	c.ok(holder, "cibadmin", "-M", "-c", "-o", "configuration", "-X", `<configuration><resources><clone id="ms"><meta_attributes id="ms-meta">
<nvpair id="ms-promotable" name="promotable" value="true"/><nvpair id="ms-release" name="release-timeout" value="4s"/></meta_attributes>
<primitive id="st" class="ocf" provider="pacemaker" type="Stateful"/></clone></resources>
<constraints><rsc_location id="primary" rsc="ms" role="Promoted" node="`+holder+`" score="1000"/>
<rsc_location id="secondary" rsc="ms" role="Promoted" node="`+bystander+`" score="500"/></constraints></configuration>`)
	c.says(bystander, []string{"crm_mon", "-1"}, "Promoted: [ "+holder+" ]")
	c.idle()
}

// Debian's Stateful refuses to stop a promoted instance.
func (c *racked) stopNeedsDemotion() {
	c.promoteHolder()
	c.disconnect(holder)
	c.says(bystander, []string{"crm_mon", "-1"}, "Promoted: [ "+bystander+" ]")
	c.logged(holder, "operation st_stop_0", "rc=0")
}

func (c *racked) promotableTurnedOff() {
	c.promoteHolder()
	c.ok(holder, "crm_attribute", "-n", "maintenance-mode", "-v", "true")
	c.ok(holder, "crm_resource", "-r", "ms", "--meta", "-p", "promotable", "-v", "false")
	c.idle()
	c.disconnect(holder)
	c.formed(slices.DeleteFunc(slices.Clone(directors), func(name string) bool { return name == holder })...)
	c.ok(bystander, "crm_resource", "-r", "ms", "--meta", "-p", "promotable", "-v", "true")
	c.ok(bystander, "crm_attribute", "-n", "maintenance-mode", "-v", "false")
	c.says(bystander, []string{"crm_mon", "-1"}, holder+" is lost and may still be running st")
}
