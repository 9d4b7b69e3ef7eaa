package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// A restart renews a director in the background. What it cannot renew is named until it ends.
func TestOldProgramsAfterAnUpgrade(t *testing.T) {
	t.Parallel()
	const node = "litsha21"
	c := newCluster(t, node)
	c.write(node, "/etc/ha.d/ha.cf", "node litsha21\nkeepalive 200ms\ndeadtime 10\nbcast eth1\ncrm yes\n", 0o600)
	c.write(node, "/etc/ha.d/authkeys", authkeys, 0o600)
	install := func() { c.installBinary(node, program(t)["/lab/bin/quorate"]) }
	install()
	c.startUpgradable(node)
	c.formed(node)
	for i, name := range []string{"back.cf", "fore.cf"} {
		c.write(node, "/etc/ha.d/"+name, fmt.Sprintf("virtual=192.0.2.10:8%d\n\treal=192.0.2.20:80 masq\n\tchecktype=on\n", i), 0o644)
	}
	c.ok(node, upgradable, "ldirectord", "back.cf", "start")
	if _, err := c.nodes[node].Start(upgradable, "ldirectord", "-d", "fore.cf", "start"); err != nil {
		t.Fatal(err)
	}
	c.eventuallyPrints(node, "ldirectord fore.cf status 2>&1", "is running")
	warned := func(want ...string) {
		t.Helper()
		c.until(fmt.Sprint("old programs: ", want), func() (bool, string) {
			r := c.run(node, "quorate", "status", "--json")
			ok := strings.Contains(r.out, `"findings"`) && strings.Count(r.out, `"old-program"`) == len(want)
			for _, text := range want {
				ok = ok && strings.Contains(r.out, text)
			}
			return ok, r.String()
		})
	}

	install()
	warned("the daemon on " + node)
	c.ok(node, upgradable, "restart")
	fore := strings.TrimSpace(c.ok(node, "cat", "/run/ldirectord.fore.cf.pid"))
	warned("ldirectord (pid " + fore + ")")
	if got := c.ok(node, "sh", "-c", "readlink /proc/$(cat /run/ldirectord.back.cf.pid)/exe"); got != upgradable+"\n" {
		t.Errorf("the director in the background runs %q", got)
	}
	c.ok(node, "ldirectord", "fore.cf", "stop")
	warned()

	// An upgrade by hand keeps the former file under another name.
	c.ok(node, "mv", upgradable, upgradable+".old")
	install()
	warned("the daemon on " + node)
	c.ok(node, upgradable, "restart")
	c.eventuallyPrints(node, fmt.Sprintf("echo $(readlink /proc/%d/exe) runs", c.daemons[node].PID), upgradable+" runs")
}
