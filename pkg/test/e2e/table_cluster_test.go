package e2e

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/lrm/cgroup/cgrouptest"
	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/rack"
	"github.com/quorate/quorate/pkg/test/workload"
)

const (
	tableDeadtime = 5 * time.Second
	// The release-timeouts: one that every quick stop fits on a busy machine, and one
	// that no slow stop does.
	quickRelease = 20 * time.Second
	slowRelease  = 5 * time.Second
	// aftermath is how long the old holder is watched for late writes.
	aftermath = 1500 * time.Millisecond
)

// tableService is a row in one cluster. The functions may be nil.
type tableService struct {
	// xml is the resource, unless add makes it with a command.
	xml string
	add func()
	// writers are the things that only one node may write to.
	writers []writerHistory
	// ready says whether the service on a node is of use, where its writes do not.
	ready func(node string) (ok bool, seen string)
	// hinder is called just before the fault, and makes the stop as slow as it shall be.
	// Its result lifts the hindrance, so that what was held up would now be written.
	hinder func() (lift func())
	// address tells that it is removed at the end of the lease, however slow its agent.
	address bool
	// impatient tells that its own stop kills a server that hangs, so that force is not needed.
	impatient bool
}

// tableCluster is three nodes under systemd, without fencing, whose holder runs some
// rows. A node that resets itself is killed and gets no new daemon.
type tableCluster struct {
	*cluster
	stop     stopSpeed
	rack     *rack.Rack
	disk     *workload.Disk
	systemd  map[string]*systemdNode
	services map[string]tableService
}

func newTableCluster(t *testing.T, stop stopSpeed, rows []agentRow) *tableCluster {
	t.Helper()
	c := &tableCluster{cluster: &cluster{t: t, nodes: map[string]*lab.Node{}, slow: 2}, stop: stop,
		systemd: map[string]*systemdNode{}, services: map[string]tableService{}}
	files, cgroup := maps.Clone(program(t)), string(cgrouptest.New(t))
	var err error
	c.disk, err = workload.NewDisk(t.TempDir())
	must(t, err)
	t.Cleanup(c.disk.Close)
	files[workload.DiskPath] = c.disk.Path()
	c.lab, err = lab.New(lab.Options{Segments: []string{"public", "heartbeat"}, Files: files})
	must(t, err)
	t.Cleanup(c.close)
	setup := rackedSetup{timers: fmt.Sprintf("keepalive 200ms\ndeadtime %v\n", tableDeadtime.Seconds())}
	for i, name := range directors {
		c.systemd[name] = c.addSystemdNode(cgroup, name,
			lab.Link{Name: "eth0", Segment: "public", Addr: prefix("192.168.71.%d/24", 211+i)},
			lab.Link{Name: "eth1", Segment: "heartbeat", Addr: prefix("192.168.68.%d/24", 211+i)})
		c.write(name, "/etc/ha.d/ha.cf", setup.haCf(), 0o600)
		c.write(name, "/etc/ha.d/authkeys", authkeys, 0o600)
		must(t, workload.Install(c.nodes[name]))
	}
	c.rack, err = rack.New(c.lab.Nodes(), func(ctx context.Context, _ *lab.Node) error {
		<-ctx.Done()
		return ctx.Err()
	})
	must(t, err)
	t.Cleanup(c.rack.Close)

	resources := ""
	for _, row := range rows {
		c.services[row.id] = row.install(c, row.id)
		resources += c.services[row.id].xml
	}
	for _, n := range c.systemd {
		n.start()
	}
	c.formed(directors...)
	c.ok(holder, "cibadmin", "-M", "-c", "-o", "configuration", "-X", `<configuration><crm_config>`+noFencing+`</crm_config><resources>`+resources+
		`</resources><constraints><rsc_location id="home" rsc-pattern=".*" node="`+holder+`" score="INFINITY"/></constraints></configuration>`)
	for id, s := range c.services {
		if s.add != nil {
			s.add()
		}
		c.servedBy(id, holder)
	}
	c.says(bystander, []string{"crmadmin", "-S", c.dc(directors...)}, "S_IDLE")
	return c
}

// everywhere runs a shell script on all nodes.
func (c *tableCluster) everywhere(script string) {
	c.t.Helper()
	for _, name := range directors {
		c.ok(name, "sh", "-ec", script)
	}
}

// writeEverywhere puts a file on the disks of all nodes.
func (c *tableCluster) writeEverywhere(path, text string) {
	c.t.Helper()
	for _, name := range directors {
		c.write(name, path, text, 0o755)
	}
}

// releaseTimeout is the meta attribute for this cluster's speed of stops.
func (c *tableCluster) releaseTimeout() string {
	if c.stop == slowStop {
		return "release-timeout=" + slowRelease.String()
	}
	return "release-timeout=" + quickRelease.String()
}

func (c *tableCluster) wasReset(node string) bool {
	return slices.ContainsFunc(c.rack.Resets(), func(r rack.Reset) bool { return r.Node == node })
}

// servedBy waits until one of the nodes has written to all that the service writes to.
func (c *tableCluster) servedBy(id string, names ...string) {
	c.t.Helper()
	s := c.services[id]
	for _, history := range s.writers {
		c.until(id+" on "+strings.Join(names, " or "), func() (bool, string) {
			runs := history()
			i := slices.IndexFunc(runs, func(r workload.Run) bool { return slices.Contains(names, r.Node) })
			if i < 0 || s.ready == nil {
				return i >= 0, fmt.Sprint(runs, c.rack.Resets())
			}
			return s.ready(runs[i].Node)
		})
	}
}

// try lets the fault happen, waits for the takeover and judges each row.
func (c *tableCluster) try(fault holderFault, table *agentTable) {
	var lifts []func()
	for _, s := range c.services {
		if s.hinder != nil {
			lifts = append(lifts, s.hinder())
		}
	}
	if resets := c.rack.Resets(); len(resets) > 0 {
		c.t.Fatalf("before the fault: %v", resets)
	}
	began := time.Now()
	switch fault {
	case partitioned:
		must(c.t, c.nodes[holder].Cut())
	case daemonKilled:
		c.systemd[holder].signalDaemon(syscall.SIGKILL)
	case daemonHung:
		c.systemd[holder].signalDaemon(syscall.SIGSTOP)
	}
	for id := range c.services {
		c.servedBy(id, directors[1:]...)
	}
	for _, lift := range lifts {
		lift()
	}
	time.Sleep(aftermath)

	resets := c.rack.Resets()
	for _, r := range resets {
		c.t.Logf("after %v: %v", r.At.Sub(began).Round(time.Millisecond), r)
		if r.Node != holder || c.stop == quickStop {
			c.t.Errorf("needless reset: %v", r)
		}
	}
	for id := range c.services {
		table.set(tableKey{id, tableColumn{fault, c.stop}}, tableCell{c.twoWriters(id, began), len(resets) > 0})
	}
	must(c.t, c.rack.Err())
}

// twoWriters returns for how long a service had two, and fails the test if at all.
func (c *tableCluster) twoWriters(id string, fault time.Time) (longest time.Duration) {
	s := c.services[id]
	for _, history := range s.writers {
		runs := history()
		var released time.Time
		for i, r := range runs {
			if r.Node != holder {
				runs[i].Last = time.Now() // nothing has stopped a successor, even if it is idle
				c.t.Logf("%s: %s wrote first after %v", id, r.Node, r.First.Sub(fault).Round(time.Millisecond))
			} else if r.Last.After(released) {
				released = r.Last
			}
		}
		held := released.Sub(fault).Round(time.Millisecond)
		c.t.Logf("%s: %s wrote last after %v", id, holder, held)
		// A cell that shows nothing must not pass.
		if held < 0 || c.stop == slowStop && !s.address && !s.impatient && held < tableDeadtime {
			c.t.Errorf("%s ended too early for a %s stop: %v", id, c.stop, runs)
		}
		if two := workload.Overlap(runs); two > 0 {
			c.t.Errorf("%s had two writers for %v: %v", id, two, runs)
			longest = max(longest, two)
		}
	}
	return longest
}
