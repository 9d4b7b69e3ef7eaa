package e2e

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/released"
)

// upgradable is the program on a node's own disk, where an upgrade can replace it.
const upgradable = "/var/lib/bin/quorate"

// upgradeHaCf leaves a restart enough time on a busy machine.
const upgradeHaCf = "node litsha21 litsha22 litsha23\nkeepalive 200ms\ndeadtime 6\ninitdead 12\nbcast eth1\n"

// countedService notes each start and stop, under the name by which it is called.
const countedService = `#!/bin/sh
case $1 in
start) echo start >>/var/log/${0##*/}; touch /run/${0##*/} ;;
stop) echo stop >>/var/log/${0##*/}; rm -f /run/${0##*/} ;;
status) [ -e /run/${0##*/} ] && echo running || { echo stopped; exit 3; } ;;
esac
`

// releasedProgram returns the path of the last release's program.
func releasedProgram(t *testing.T) string {
	t.Helper()
	path, err := released.Last.Binary(t.Context())
	if errors.Is(err, released.ErrNoHistory) && os.Getenv("CI") == "" {
		t.Skip("SKIPPED:", err)
	}
	must(t, err)
	return path
}

// releasedCluster starts three nodes of the last release with these files in /etc/ha.d.
func releasedCluster(t *testing.T, files map[string]string) *cluster {
	t.Helper()
	c, old := newCluster(t), releasedProgram(t)
	for _, n := range directors {
		for name, text := range files {
			c.write(n, "/etc/ha.d/"+name, text, 0o600)
		}
		c.write(n, "/etc/ha.d/resource.d/counted", countedService, 0o755)
		c.write(n, "/etc/ha.d/resource.d/slow", countedService, 0o755)
		c.installBinary(n, old)
	}
	c.startUpgradable(directors...)
	c.formed(directors...)
	return c
}

// installBinary replaces the node's program by a rename, as a package manager does.
func (c *cluster) installBinary(name, binary string) {
	c.t.Helper()
	b, err := os.ReadFile(binary)
	if err != nil {
		c.t.Fatal(err)
	}
	c.write(name, upgradable+".new", string(b), 0o755)
	c.ok(name, "mv", upgradable+".new", upgradable)
}

func (c *cluster) startUpgradable(names ...string) {
	c.t.Helper()
	for _, name := range names {
		p, err := c.nodes[name].Start(upgradable, "run")
		if err != nil {
			c.t.Fatal(err)
		}
		c.daemons[name] = p
	}
}

func (c *cluster) upgradeInPlace(name string) {
	c.t.Helper()
	c.installBinary(name, program(c.t)["/lab/bin/quorate"])
	c.ok(name, upgradable, "crm_resource", "--wait") // a restart is refused during long operations, such as PAF's probes
	c.ok(name, upgradable, "restart")
	c.until("the new program in the daemon's process on "+name, func() (bool, string) {
		r := c.run(name, "readlink", fmt.Sprintf("/proc/%d/exe", c.daemons[name].PID))
		return r.out == upgradable+"\n", r.String()
	})
	c.formed(directors...)
}

func (c *cluster) upgradeStopped(name string) {
	c.t.Helper()
	c.stop(name)
	c.ownedByOther(floating, name)
	c.installBinary(name, program(c.t)["/lab/bin/quorate"])
	c.startUpgradable(name)
	c.formed(directors...)
}

// undisturbed outlasts the lease of the previous daemons and fails if the address
// or the service was interrupted.
func (c *cluster) undisturbed(s *lab.Sampler, owner string) {
	c.t.Helper()
	c.beats(owner, 35)
	if h := s.History(); len(h) != 1 {
		c.t.Errorf("the address did not stay on %s: %v", owner, h)
	}
	c.startedOnce(owner, "counted")
}

func (c *cluster) startedOnce(owner, service string) {
	c.t.Helper()
	if _, later, started := strings.Cut(c.ok(owner, "cat", "/var/log/"+service), "start\n"); !started || later != "" {
		c.t.Errorf("%s was interrupted: %q", service, later)
	}
}

// addSlow has the released commands start a service with a release-timeout on a node. The
// function it returns checks that a node still gives it the same deadline.
func (c *cluster) addSlow(owner string) (check func(name string)) {
	c.t.Helper()
	c.ok(owner, upgradable, "resource", "add", "slow", "heartbeat:slow", "--meta", "release-timeout=20s", "--prefer", owner)
	why := []string{upgradable, "why", "slow"}
	c.says(owner, why, "its stop gets 16s")
	deadline := regexp.MustCompile(`deadline: \S+ `).FindString(c.ok(owner, why...))
	if deadline == "" {
		c.t.Fatal("quorate why names no deadline")
	}
	return func(name string) {
		c.t.Helper()
		c.says(name, why, deadline)
	}
}

// answer is what a command of a release printed.
type answer struct {
	Argv []string
	Out  string
}

// nodeAnswers holds those of each node.
type nodeAnswers map[string][]answer

// inUTC makes an answer the same on the machine that recorded it and on any other.
func inUTC(argv []string) []string { return append([]string{"env", "TZ=UTC"}, argv...) }

func (c *cluster) ask(a nodeAnswers, name string, argv ...string) {
	c.t.Helper()
	a[name] = append(a[name], answer{argv, c.ok(name, inUTC(argv)...)})
}

// stillAnswers waits until the node prints each line of its answers again.
func (c *cluster) stillAnswers(a nodeAnswers, name string) {
	c.t.Helper()
	for _, want := range a[name] {
		c.until("each line of:\n"+want.Out, func() (bool, string) {
			r := c.run(name, inUTC(want.Argv)...)
			missing := func(line string) bool { return !strings.Contains(newAuthors(r.out), line) }
			return r.code == 0 && !slices.ContainsFunc(strings.Split(newAuthors(want.Out), "\n"), missing), r.String()
		})
	}
}

// newAuthors puts what "cib log" of an earlier release says of the cluster's own versions into today's words.
func newAuthors(log string) string {
	return strings.NewReplacer("unknown with crmd", "the cluster", "root with crmd", "the cluster",
		"at an unknown time  unknown with unknown on unknown", "-                     the initial configuration").Replace(log)
}

// writeReleasedState has the released commands store one of everything, and read it on each node.
func (c *cluster) writeReleasedState() nodeAnswers {
	c.t.Helper()
	for _, argv := range [][]string{
		{"crm_attribute", "-n", "stonith-enabled", "-v", "false"},
		{"crm_attribute", "-t", "rsc_defaults", "-n", "resource-stickiness", "-v", "100"},
		{"crm_attribute", "-N", "litsha22", "-n", "room", "-v", "cellar"},
		{"crm_ticket", "-t", "site", "--grant", "--force"},
		{"cibadmin", "-C", "-o", "resources", "--why", "before the upgrade", "-X",
			`<group id="g">` + guarded + `<primitive id="counted" class="heartbeat" type="counted"/></group>`},
	} {
		c.ok("litsha21", append([]string{upgradable}, argv...)...)
	}
	c.says("litsha21", []string{upgradable, "crm_resource", "-W", "-r", "counted"}, "is running on")
	version, _, _ := strings.Cut(c.ok("litsha21", upgradable, "cib", "log", "-n", "1"), " ")
	queries := [][]string{
		{upgradable, "cib", "log"},
		{upgradable, "cib", "show", version},
		{upgradable, "cibadmin", "-Q", "-o", "resources"},
		{upgradable, "cibadmin", "-Q", "-o", "nodes"},
		{upgradable, "cibadmin", "-Q", "-o", "rsc_defaults"},
		{upgradable, "crm_ticket", "-t", "site", "-G", "granted"},
	}
	all := nodeAnswers{}
	for _, n := range directors {
		c.says(n, queries[0], "before the upgrade")
		for _, q := range queries {
			c.ask(all, n, q...)
		}
	}
	return all
}

// rollingUpgrade upgrades one node after the other. After each, old and new nodes
// must have all state and see one another's changes.
func (c *cluster) rollingUpgrade(order []string, upgrade, check func(name string)) {
	c.t.Helper()
	for _, name := range order {
		upgrade(name)
		c.until("a status that does not complain of an older version", func() (bool, string) {
			r := c.run(name, "crm_mon", "-1")
			return r.code == 0 && !strings.Contains(r.out, "0.2.0 or older"), r.String()
		})
		for _, n := range directors {
			check(n)
			c.ok(n, upgradable, "crm_attribute", "-n", "cluster-name", "-v", name+"-"+n)
			c.says(c.other(n), []string{upgradable, "crm_attribute", "-n", "cluster-name", "-G", "-q"}, name+"-"+n)
		}
	}
}

func TestUpgradeInPlace(t *testing.T) {
	t.Parallel()
	c := releasedCluster(t, map[string]string{"ha.cf": upgradeHaCf + "crm yes\n"})
	state := c.writeReleasedState()
	owner := c.ownedByOther(floating, "")
	s := c.lab.NewSampler(floating, 2*time.Millisecond)
	defer s.Stop()
	c.ok(owner, upgradable, "attrd_updater", "-n", "uplink", "-U", "7")
	// The owner is second: it runs as an old node beside a new one, and the reverse.
	first := c.other(owner)
	checkSlow := c.addSlow(owner)
	c.rollingUpgrade([]string{first, owner, c.other(first, owner)}, c.upgradeInPlace, func(name string) {
		c.stillAnswers(state, name)
		checkSlow(name)
	})
	c.undisturbed(s, owner)
	c.startedOnce(owner, "slow")
	c.says(first, []string{"crm_attribute", "-N", owner, "-l", "reboot", "-n", "uplink", "-G"}, "value=7")

	// The guard that the release started, or its successor, still does its work.
	c.kill(owner)
	c.ownedByOther(floating, owner)
	for _, service := range []string{"counted", "slow"} {
		c.says(owner, []string{"cat", "/var/log/" + service}, "start\nstop\n")
	}
	neverTwice(t, s)
}

func TestUpgradeByStopAndStart(t *testing.T) {
	t.Parallel()
	c := releasedCluster(t, map[string]string{"ha.cf": upgradeHaCf + "crm yes\n"})
	state := c.writeReleasedState()
	s := c.lab.NewSampler(floating, 2*time.Millisecond)
	defer s.Stop()
	c.rollingUpgrade(directors, func(name string) {
		owner, before := c.ownedByOther(floating, ""), len(s.History())
		c.upgradeStopped(name)
		if changes := s.History()[before:]; owner != name && len(changes) > 0 {
			t.Errorf("the upgrade of %s disturbed the address on %s: %v", name, owner, changes)
		}
	}, func(name string) { c.stillAnswers(state, name) })
	neverTwice(t, s)
}

func TestUpgradeInPlaceV1(t *testing.T) {
	t.Parallel()
	c := releasedCluster(t, map[string]string{"ha.cf": upgradeHaCf + "crm no\nauto_failback on\n", "haresources": "litsha22 192.168.71.205/24/eth0 counted\n"})
	c.owned(floating, "litsha22")
	c.says("litsha22", []string{"cat", "/var/log/counted"}, "start")
	s := c.lab.NewSampler(floating, 2*time.Millisecond)
	defer s.Stop()
	for _, name := range directors {
		c.upgradeInPlace(name)
	}
	c.undisturbed(s, "litsha22")
}
