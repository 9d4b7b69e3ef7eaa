package e2e

import (
	"testing"
)

// slowRoles is a promotable agent whose demotion, stop and monitor last while a file exists.
const slowRoles = `#!/bin/sh
state=/run/roles
linger() { while [ -e /run/slow-$1 ]; do sleep 0.05; done; }
case $1 in
meta-data) echo '<resource-agent name="Roles"><version>1.0</version><parameters/><actions><action name="promote" timeout="300s"/><action name="demote" timeout="300s"/><action name="stop" timeout="300s"/><action name="monitor" timeout="300s" interval="10s"/></actions></resource-agent>';;
start) echo 0 >$state;;
promote) echo 8 >$state;;
demote) linger demote; echo 0 >$state;;
stop) linger stop; rm -f $state;;
monitor) linger monitor; [ -e $state ] || exit 7; exit $(cat $state);;
esac
`

// A move outweighs every finite promotion score, so the command must heed it. The service is
// out from the beginning of a demotion or stop, so the status must show these.
func TestSwitchover(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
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
}

// Until its probe returns, a resource that was cleaned up looks stopped to the scheduler.
func TestRetryLeavesDependentsRunning(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	for _, name := range c.members() {
		c.agents(name, nil)
		c.addAgent(name, "Roles", slowRoles)
	}
	c.form()
	primary := c.members()[1]
	status := []string{"quorate", "status"}
	c.ok(primary, "crm_attribute", "-l", "reboot", "-n", "master-disk", "--update=10")
	c.ok(primary, "quorate", "fence", "disable")
	c.ok(primary, "quorate", "resource", "add", "disk", "ocf:test:Roles", "--promotable", "--meta", "notify=true")
	c.ok(primary, "quorate", "resource", "add", "db", "Dummy", "--with", "disk", "--after", "disk")
	lastStart := []string{"cibadmin", "--query", "--xpath", "//lrm_rsc_op[@operation_key='db_start_0']"}
	c.says(primary, lastStart, `rc-code="0"`)
	before := c.ok(primary, lastStart...)

	c.ok(primary, "touch", "/run/slow-monitor")
	c.ok(primary, "quorate", "resource", "retry", "disk", "--no-wait")
	// This takes further decisions while the probe is in flight.
	c.ok(primary, "quorate", "resource", "add", "other", "Dummy", "--no-wait")
	c.says(primary, []string{"crm_resource", "--locate", "-r", "other"}, "is running on")
	c.ok(primary, "rm", "/run/slow-monitor")
	c.says(primary, status, "promoted on "+primary)
	c.ok(primary, "crm_resource", "--wait")
	if after := c.ok(primary, lastStart...); after != before {
		t.Errorf("db was restarted: its last start was\n%s\nand is\n%s", before, after)
	}
}
