package e2e

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/rack"
	"github.com/quorate/quorate/pkg/test/workload"
)

// The nodes of a racked cluster. All resources start on holder.
const (
	holder    = "litsha21"
	bystander = "litsha22"

	rackedDeadtime = 3 * time.Second
	rackedTimers   = "keepalive 200ms\ndeadtime 3\n"
	// With rackedTimers a watchdog fires 0.3 s after the lease has ended, which a busy machine
	// may need to remove the address.
	watchdogTimers = "keepalive 200ms\ndeadtime 6\n"
)

// rackedSetup describes a racked cluster. It always has the floating address.
type rackedSetup struct {
	device, watchdog bool
	// timers replaces rackedTimers, policy the default no-quorum-policy.
	timers, policy string
	writers        []workload.Writer
	// grouped makes the writers depend on the address.
	grouped bool
	// v1 puts the address and the writers into haresources.
	v1 bool
}

func (s rackedSetup) haCf() string {
	text := "node litsha21 litsha22 litsha23\nbcast eth1\ninitdead 30\n" + cmp.Or(s.timers, rackedTimers)
	if s.watchdog {
		text += "watchdog " + rack.WatchdogPath + "\n"
	}
	if s.v1 {
		return text + "crm no\nauto_failback on\n"
	}
	return text + "crm yes\n"
}

func (s rackedSetup) haresources() string {
	line := holder + " " + floating.String() + "/24/eth0"
	for _, w := range s.writers {
		line += fmt.Sprintf(" writer::%s::%d", w.ID, w.StopSeconds)
	}
	return line + "\n"
}

func (s rackedSetup) configuration() string {
	resources := guarded
	for _, w := range s.writers {
		resources += w.XML()
	}
	if s.grouped {
		resources = `<group id="g">` + resources + `</group>`
	}
	if s.device {
		resources += rack.DeviceXML(directors)
	}
	return fmt.Sprintf(`<configuration><crm_config><cluster_property_set id="cib-bootstrap-options">
<nvpair id="fencing" name="stonith-enabled" value="%t"/><nvpair id="policy" name="no-quorum-policy" value="%s"/></cluster_property_set></crm_config>
<resources>%s</resources><constraints><rsc_location id="home" rsc-pattern=".*" node="%s" score="10"/></constraints>
<rsc_defaults><meta_attributes id="defaults"><nvpair id="sticky" name="resource-stickiness" value="100"/></meta_attributes></rsc_defaults>
</configuration>`, s.device, cmp.Or(s.policy, "stop"), resources, holder)
}

// racked is a cluster whose nodes can be reset and fenced. At the end of the test
// it checks that no writer and no address was on two nodes, and that no reset
// happened but those that the test waited for.
type racked struct {
	*cluster
	setup    rackedSetup
	rack     *rack.Rack
	disk     *workload.Disk
	sampler  *lab.Sampler
	expected rack.Cause
	// mistimed is set by a case whose fault came out worse than planned. Resets may then be
	// justified, but two owners are not.
	mistimed bool
}

// runRacked runs a case, and again on a new cluster for as long as a busy machine spoils the
// timing of its fault. A failure is never retried.
func runRacked(t *testing.T, s rackedSetup, run func(*racked)) {
	const attempts = 8
	for i := range attempts {
		mistimed := false
		passed := t.Run(fmt.Sprint("attempt ", i+1), func(t *testing.T) {
			c := newRacked(t, s)
			run(c)
			mistimed = c.mistimed
		})
		if !passed || !mistimed {
			return
		}
	}
	t.Errorf("this machine was too busy to time the fault in %d attempts", attempts)
}

func newRacked(t *testing.T, s rackedSetup) *racked {
	t.Helper()
	files := maps.Clone(program(t))
	disk, err := workload.NewDisk(t.TempDir())
	must(t, err)
	t.Cleanup(disk.Close)
	files[workload.DiskPath] = disk.Path()
	c := &racked{cluster: newLab(t, files, "public", "heartbeat"), setup: s, disk: disk}
	for _, name := range directors {
		c.addMachine(name)
	}
	c.rack, err = rack.New(c.lab.Nodes(), nil)
	c.check(err)
	t.Cleanup(c.rack.Close)
	for _, name := range directors {
		c.check(c.rack.Machine(name).StartDaemon())
		c.daemons[name] = c.rack.Machine(name).Daemon()
	}
	c.formed(directors...)
	if !s.v1 {
		c.ok(holder, "cibadmin", "-M", "-c", "-o", "configuration", "-X", s.configuration())
	}
	c.owned(floating, holder)
	for _, w := range s.writers {
		c.writesOn(w.ID, holder)
	}
	c.idle()
	c.sampler = c.lab.NewSampler(floating, 5*time.Millisecond)
	t.Cleanup(c.verify)
	return c
}

func (c *racked) addMachine(name string) {
	host := 211 + len(c.nodes)
	c.add(name, lab.Link{Name: "eth0", Segment: "public", Addr: prefix("192.168.71.%d/24", host)},
		lab.Link{Name: "eth1", Segment: "heartbeat", Addr: prefix("192.168.68.%d/24", host)})
	c.write(name, "/etc/ha.d/ha.cf", c.setup.haCf(), 0o600)
	c.write(name, "/etc/ha.d/authkeys", authkeys, 0o600)
	if c.setup.v1 {
		c.write(name, "/etc/ha.d/haresources", c.setup.haresources(), 0o600)
	}
	c.check(workload.Install(c.nodes[name]))
}

func (c *racked) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *racked) verify() {
	c.sampler.Stop()
	neverTwice(c.t, c.sampler)
	for _, w := range c.setup.writers {
		if runs := c.rack.UntilReset(c.runs(w.ID)); workload.Overlap(runs) > 0 {
			c.t.Errorf("%s had two writers for %v: %v", w.ID, workload.Overlap(runs), runs)
		}
	}
	for _, r := range c.rack.Resets() {
		if !c.mistimed && (r.Node != holder || r.Cause != c.expected) {
			c.t.Errorf("needless reset: %v", r)
		}
	}
	c.check(c.rack.Err())
}

func (c *racked) runs(id string) []workload.Run {
	c.t.Helper()
	runs, err := c.disk.Runs(id)
	c.check(err)
	return runs
}

// idle waits until the DC has nothing left to do.
func (c *racked) idle() {
	c.t.Helper()
	c.says(bystander, []string{"crmadmin", "-S", c.dc(directors...)}, "S_IDLE")
}

// writesOn waits for a new write of the running service on one of the nodes.
func (c *racked) writesOn(id string, names ...string) (run workload.Run) {
	c.t.Helper()
	now := time.Now()
	c.until(id+" writing on "+strings.Join(names, " or "), func() (ok bool, seen string) {
		runs := c.runs(id)
		run, ok = workload.Current(runs, now)
		return ok && slices.Contains(names, run.Node), fmt.Sprint(runs)
	})
	return run
}

func (c *racked) takenOver(id string) workload.Run {
	c.t.Helper()
	return c.writesOn(id, directors[1:]...)
}

// firstRunIs waits until the first run of the service is in one of these phases.
func (c *racked) firstRunIs(id string, phases ...workload.Phase) {
	c.t.Helper()
	c.until(fmt.Sprint(id, " in phase ", phases), func() (bool, string) {
		runs := c.runs(id)
		return slices.Contains(phases, runs[0].Phase), fmt.Sprint(runs)
	})
}

// stoppedCleanly fails if the first run of the service, which is over, was killed.
func (c *racked) stoppedCleanly(id string) {
	c.t.Helper()
	if runs := c.runs(id); runs[0].Phase != workload.Stopped {
		c.t.Errorf("the stop of %s did not run to its end: %v", id, runs)
	}
}

// neverStopped fails unless the service is still in its first run.
func (c *racked) neverStopped(id string) {
	c.t.Helper()
	c.writesOn(id, directors...)
	if runs := c.runs(id); len(runs) != 1 {
		c.t.Errorf("%s was interrupted: %v", id, runs)
	}
}

func (c *racked) addressStayed() {
	c.t.Helper()
	if h := c.sampler.History(); len(h) != 1 {
		c.t.Errorf("the address did not stay on %s: %v", holder, h)
	}
}

// resetBy waits for a reset of the holder.
func (c *racked) resetBy(cause rack.Cause) {
	c.t.Helper()
	c.expected = cause
	c.until("a reset by "+string(cause), func() (bool, string) { return len(c.rack.Resets()) > 0, "none" })
}

// disconnect pulls all cables of the nodes; the result plugs them in again.
func (c *racked) disconnect(names ...string) (reconnect func()) {
	c.t.Helper()
	for _, name := range names {
		c.check(c.nodes[name].Cut())
	}
	return func() {
		c.t.Helper()
		for _, name := range names {
			c.check(c.nodes[name].Mend())
		}
	}
}

// holdFor lets a situation last for some deadtimes: as the length of a fault, or
// to show that a deadline passes without effect.
func holdFor(deadtimes float64) { time.Sleep(time.Duration(deadtimes * float64(rackedDeadtime))) }
