package e2e

import (
	"strings"
	"testing"
)

// pickyAgent sets an attribute when it is validated, as some of Debian's do when they are probed.
const pickyAgent = `#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="picky"><parameters/><actions><action name="validate-all" timeout="20"/></actions></resource-agent>';;
validate-all) attrd_updater -n validated -U yes; [ ! -e /tmp/broken ] || { echo "cannot open the licence" >&2; exit 1; };;
start) touch /tmp/picky;;
stop) rm -f /tmp/picky;;
monitor) [ -e /tmp/picky ] || exit 7;;
esac
`

func TestReadiness(t *testing.T) {
	t.Parallel()
	c := operatedCluster(t)
	for _, n := range directors {
		c.agents(n, nil)
		c.write(n, "/var/lib/picky", pickyAgent, 0o755)
		c.ok(n, "cp", "/var/lib/picky", "/usr/lib/ocf/resource.d/test/picky")
	}
	c.expectExit("litsha23", 0, "touch /tmp/broken && quorate resource add app ocf:test:picky --with vip")
	c.eventuallyPrints("litsha21", "quorate status", "litsha23 could not take over app: the agent's validate-all fails: cannot open the licence")
	c.expectExit("litsha23", 0, "rm /tmp/broken")
	address := floating.String() + "/24 dev eth0"
	c.plantEach([]plantedMistake{
		{name: "started by hand", plant: "touch /tmp/picky", undo: "rm /tmp/picky", code: "problem", text: "is running on litsha23"},
		{name: "address set by hand", plant: "ip address add " + address, undo: "ip address del " + address, code: "problem", text: "is set on eth0 of litsha23"},
	}, (*cluster).doctorFindsNothing)
	if r := c.run("litsha21", "cibadmin", "-Q"); r.code != 0 || strings.Contains(r.out, `"validated"`) {
		t.Errorf("a check has set an attribute: %s", r)
	}
	other := floating.Next().String()
	c.expectExit("litsha23", 0, "ip address add "+other+"/24 dev eth0")
	c.expectExit("litsha21", 78, "quorate resource add second IPaddr ip="+other, "is set on eth0 of litsha23")
	// Without its daemon it is like any other machine.
	c.stop("litsha23")
	c.expectExit("litsha23", 0, "echo 1 >/proc/sys/net/ipv4/icmp_echo_ignore_all")
	c.expectExit("litsha21", 78, "quorate resource set vip ip="+other, "belongs to the machine")
}
