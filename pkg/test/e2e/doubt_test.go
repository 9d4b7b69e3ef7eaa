package e2e

import (
	"testing"
	"time"
)

// blindScript cannot tell whether a resource runs that it has not started itself, and
// cannot stop it either while it is stuck.
const blindScript = `#!/bin/sh
case $1 in
start) touch /run/blind.mine ;;
monitor) [ -e /run/blind.mine ] && exit 0; [ -e /run/blind.foreign ] && exit 1; exit 7 ;;
stop) [ -e /run/blind.stuck ] && exit 1; rm -f /run/blind.mine /run/blind.foreign ;;
*) exit 3 ;;
esac
`

// What a probe could not find out may be active: when the node loses its quorum it
// stops it, as what it has started, before another node starts it.
func TestDoubtfulProbe(t *testing.T) {
	t.Parallel()
	c := newCluster(t).deadtime(5 * time.Second) // its stop bound is enough for a script on a busy machine
	for _, n := range directors {
		c.agents(n, nil)
		c.write(n, "/var/lib/blind", blindScript, 0o755)
		c.ok(n, "cp", "/var/lib/blind", "/usr/lib/ocf/resource.d/test/blind")
	}
	c.ok("litsha21", "touch", "/run/blind.foreign", "/run/blind.stuck")
	c.form()
	c.replace("litsha22", `<configuration>`+executorOptions+`<resources><primitive id="blind" class="ocf" provider="test" type="blind"/></resources>
<constraints><rsc_location id="l" rsc="blind" node="litsha22" score="100"/></constraints></configuration>`)
	c.says("litsha22", []string{"crm_mon", "-1"}, "FAILED litsha21 (blocked)", "blind stop on litsha21 returned 'error'")
	c.ok("litsha21", "rm", "/run/blind.stuck")
	if err := c.nodes["litsha21"].Cut(); err != nil {
		t.Fatal(err)
	}
	c.logged("litsha21", "the right to run resources has run out", "stopping [blind]")
	c.until("it is stopped where it may have been", func() (bool, string) {
		r := c.run("litsha21", "test", "-e", "/run/blind.foreign")
		return r.code == 1, c.log("litsha21")
	})
	c.says("litsha22", []string{"crm_mon", "-1"}, "Started litsha22")
}
