package e2e

import (
	"strings"
	"testing"
)

func TestForceStartWithoutQuorumIsRefused(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.form()
	owner, s := c.address(directors...)
	alone := c.other(owner)
	c.stop(alone)
	must(t, c.nodes[alone].Cut("eth1"))
	c.start(alone)
	c.says(alone, []string{"crm_resource", "-l"}, "ip")
	if r := c.run(alone, "crm_resource", "-r", "ip", "--force-start"); r.code != 107 || !strings.Contains(r.err, "no quorum") {
		t.Errorf("want a refusal: %v", r)
	}
	neverTwice(t, s)
}

// gated is an agent whose probe and stop wait while the file /run/hold-ACTION exists.
const gated = `#!/bin/sh
state=/run/gated.state
while [ -e /run/hold-$1 ]; do touch /run/held-$1; sleep 0.1; done
case $1 in
start) touch $state;;
stop) rm -f $state;;
monitor) [ -e $state ] || exit 7;;
meta-data) echo '<resource-agent name="gated"><parameters/></resource-agent>';;
esac
`

func gatedPrimitive(id string) string {
	return `<primitive id="` + id + `" class="ocf" provider="test" type="gated"><operations><op id="` + id + `-m" name="monitor" interval="0" timeout="10m"/><op id="` +
		id + `-s" name="stop" interval="0" timeout="10m"/></operations></primitive>`
}

// gatedCluster runs a resource with that agent, and returns its node and another one.
func gatedCluster(t *testing.T, resource string) (c *cluster, owner, other string) {
	c = newCalmCluster(t, func(c *cluster, name string) {
		c.agents(name, nil)
		c.addAgent(name, "gated", gated)
	})
	c.ok(directors[0], "cibadmin", "-C", "-o", "resources", "-X", resource)
	c.until("the resource runs", func() (bool, string) {
		for _, owner = range directors {
			if c.run(owner, "test", "-e", "/run/gated.state").code == 0 {
				return true, ""
			}
		}
		return false, "no state file"
	})
	other = c.other(owner)
	c.says(other, []string{"crm_resource", "-W", "-r", "db"}, "running on: "+owner)
	return c, owner, other
}

func (c *cluster) refusesForceStart(name, id, why string) {
	c.t.Helper()
	if r := c.run(name, "crm_resource", "-r", id, "--force-start"); r.code != 107 || !strings.Contains(r.err, why) {
		c.t.Errorf("want a refusal with %q: %v", why, r)
	}
}

func TestForceStartBeforeAProbeIsRefused(t *testing.T) {
	t.Parallel()
	c, owner, other := gatedCluster(t, gatedPrimitive("db"))
	c.ok(owner, "touch", "/run/hold-monitor")
	c.ok(owner, "quorate", "restart")
	c.says(owner, []string{"ls", "/run"}, "held-monitor")
	c.says(other, []string{"sh", "-c", "crm_resource -W -r db 2>&1"}, "NOT running")
	c.refusesForceStart(other, "db", "not been probed on "+owner)
	c.ok(owner, "rm", "/run/hold-monitor")
}

func TestForceStartUnderANewNameIsRefused(t *testing.T) {
	t.Parallel()
	c, owner, other := gatedCluster(t, gatedPrimitive("db"))
	c.ok(owner, "touch", "/run/hold-stop")
	c.ok(other, "cibadmin", "-R", "-o", "resources", "-X", "<resources>"+gatedPrimitive("shop")+"</resources>")
	c.says(owner, []string{"ls", "/run"}, "held-stop")
	c.refusesForceStart(other, "shop", owner)
	c.ok(owner, "rm", "/run/hold-stop")
}

func TestForceStartOfASingleInstanceIsRefusedUnlessUnmanaged(t *testing.T) {
	t.Parallel()
	c, owner, other := gatedCluster(t, `<clone id="dbs"><meta_attributes id="dbs-m"><nvpair id="dbs-max" name="clone-max" value="1"/></meta_attributes>`+gatedPrimitive("db")+`</clone>`)
	c.refusesForceStart(other, "db", "active on "+owner)
	c.ok(other, "crm_attribute", "-n", "maintenance-mode", "-v", "true")
	c.ok(owner, "crm_resource", "-r", "db", "--force-stop")
	if r := c.run(other, "crm_resource", "-r", "db", "--force-start"); r.code != 0 || !strings.Contains(r.err, "warning") {
		t.Errorf("want a start with a warning: %v", r)
	}
}
