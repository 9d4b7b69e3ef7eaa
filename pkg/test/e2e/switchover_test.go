package e2e

import (
	"strings"
	"testing"
)

// slowRoles is a promotable agent whose demotion, stop and monitor last while a file exists.
const slowRoles = `#!/bin/sh
state=/run/roles
linger() { while [ -e /run/slow-$1 ]; do sleep 0.05; done; }
case $1 in
meta-data) echo '<resource-agent name="Roles"><version>1.0</version><parameters/><actions><action name="promote" timeout="300s"/><action name="demote" timeout="300s"/><action name="stop" timeout="300s"/><action name="monitor" timeout="300s" interval="10s"/></actions></resource-agent>';;
start) echo 0 >$state;;
promote) if [ -e /run/refuse ]; then crm_master -l reboot --update=-INFINITY; exit 1; fi; echo 8 >$state;;
demote) linger demote; echo 0 >$state;;
stop) linger stop; rm -f $state;;
monitor) linger monitor; [ -e $state ] || exit 7; exit $(cat $state);;
esac
`

// countedStops is an agent that lists its stops in a file.
const countedStops = `#!/bin/sh
state=/run/counted-$OCF_RESOURCE_INSTANCE
case $1 in
meta-data) echo '<resource-agent name="Counted"><version>1.0</version><parameters/><actions/></resource-agent>';;
start) touch $state;;
stop) echo $OCF_RESOURCE_INSTANCE >>/run/stops; rm -f $state;;
monitor) [ -e $state ] || exit 7;;
esac
`

// A move to an instance with a low promotion score cannot do what was asked, so the command must say so.
// The service is out from the beginning of a demotion or stop, so the status must show these.
func TestSwitchover(t *testing.T) {
	t.Parallel()
	c := newCluster(t).deadtime(noLossDeadtime)
	for _, name := range c.members() {
		c.agents(name, nil)
		c.addAgent(name, "Roles", slowRoles)
	}
	c.form()
	primary, behind, fit := c.members()[0], c.members()[1], c.members()[2]
	status := []string{"quorate", "status"}
	for name, score := range map[string]string{primary: "1001", behind: "-1000", fit: "1000"} {
		c.ok(name, "crm_attribute", "-N", name, "-l", "reboot", "-n", "master-db", "--update="+score)
	}
	c.ok(primary, "quorate", "fence", "disable")
	c.ok(primary, "quorate", "resource", "add", "db", "ocf:test:Roles", "--promotable")
	c.says(primary, status, "promoted on "+primary)
	c.want(primary, 78, "", "quorate", "resource", "move", "db", behind)

	c.ok(primary, "touch", "/run/slow-demote")
	c.ok(primary, "quorate", "resource", "move", "db", fit, "--no-wait")
	c.says(fit, status, "db is being demoted on "+primary)
	c.ok(primary, "rm", "/run/slow-demote")
	c.says(fit, status, "promoted on "+fit)

	c.ok(behind, "touch", "/run/slow-stop")
	c.ok(primary, "quorate", "node", "standby", behind, "--no-wait")
	c.says(fit, status, "stopping on "+behind)
	c.ok(behind, "rm", "/run/slow-stop")
	c.says(fit, status, "running on "+primary+", "+fit+"; promoted on "+fit)

	c.ok(primary, "touch", "/run/refuse")
	if r := c.run(fit, "quorate", "resource", "move", "db", primary); r.code != 1 || !strings.Contains(r.String(), "db has not moved") {
		t.Errorf("a move whose promotion failed: %v", r)
	}
	c.says(fit, status, "promoted on "+fit)

	c.ok(fit, "quorate", "resource", "clear", "db")
	c.ok(behind, "crm_attribute", "-l", "reboot", "-n", "master-db", "--update=1")
	c.ok(fit, "quorate", "node", "online", behind)
	c.ok(behind, "touch", "/run/refuse")
	c.ok(fit, "touch", "/run/refuse")
	if r := c.run(fit, "quorate", "resource", "move", "db", behind); r.code != 1 || !strings.Contains(r.String(), "db has not moved") {
		t.Errorf("a move after which nothing is promoted: %v", r)
	}
}

func TestRetryLeavesDependentsRunning(t *testing.T) {
	dependentsOutlastProbe(t, "quorate", "resource", "retry", "disk", "--no-wait")
}

func TestRestartLeavesDependentsRunning(t *testing.T) {
	dependentsOutlastProbe(t, "quorate", "restart")
}

// dependentsOutlastProbe runs a command on the primary that erases its history. Until the probe
// returns, the promoted instance looks stopped to the scheduler.
func dependentsOutlastProbe(t *testing.T, command ...string) {
	t.Parallel()
	c := newCluster(t)
	for _, name := range c.members() {
		c.agents(name, nil)
		c.addAgent(name, "Roles", slowRoles)
		c.addAgent(name, "Counted", countedStops)
	}
	c.form()
	primary := c.members()[1]
	status := []string{"quorate", "status"}
	c.ok(primary, "crm_attribute", "-l", "reboot", "-n", "master-disk", "--update=10")
	c.ok(primary, "quorate", "fence", "disable")
	c.ok(primary, "quorate", "resource", "add", "disk", "ocf:test:Roles", "--promotable", "--meta", "notify=true")
	c.ok(primary, "quorate", "resource", "add", "db", "ocf:test:Counted", "--with", "disk", "--after", "disk")
	c.ok(primary, "quorate", "resource", "add", "app", "ocf:test:Counted", "--after", "disk", "--prefer", c.members()[2])

	c.ok(primary, "touch", "/run/slow-monitor")
	c.ok(primary, command...)
	// This takes further decisions while the probe is in flight.
	c.ok(primary, "quorate", "resource", "add", "other", "Dummy", "--no-wait")
	c.says(primary, []string{"crm_resource", "--locate", "-r", "other"}, "is running on")
	c.ok(primary, "rm", "/run/slow-monitor")
	c.says(primary, status, "promoted on "+primary)
	c.ok(primary, "crm_resource", "--wait")
	for _, name := range c.members() {
		if stops := c.ok(name, "sh", "-c", "touch /run/stops; cat /run/stops"); stops != "" {
			t.Errorf("%s has stopped %s", name, stops)
		}
	}
}
