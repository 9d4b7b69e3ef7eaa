package e2e

import (
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/test/lab"
)

// TestDebiansTesterOnDaemons: ocf-tester passes on the agents that are daemons of this
// program; on all others it is run beside them.
func TestDebiansTesterOnDaemons(t *testing.T) {
	t.Parallel()
	const tester, dir = "/usr/sbin/ocf-tester", "/srv/ocf/resource.d/quorate/"
	if _, err := os.Stat(tester); err != nil {
		t.Skipf("SKIPPED: %s is not installed (apt-get install resource-agents)", tester)
	}
	bin := program(t)["/lab/bin/quorate"]
	c := newLab(t, map[string]string{dir + "ldirectord": bin, dir + "mon": bin}, "lan")
	c.names = []string{"director"}
	c.add("director", lab.Link{Name: "eth0", Segment: "lan", Addr: prefix("192.168.10.%d/24", 101)})
	c.write("director", "/etc/ha.d/ldirectord.cf", "checktimeout=1\ncheckinterval=1\nvirtual=192.168.10.5:80\n\treal=192.168.10.102:80 masq\n\tchecktype=connect\n", 0o644)
	c.write("director", "/etc/ha.d/mon.cf", "hostgroup all 192.168.10.102\n\nwatch all\n    service ping\n        interval 10s\n        monitor fping.monitor\n        period\n            alertevery 1h\n            alert file.alert\n", 0o644)
	for agent, file := range map[string]string{"ldirectord": "ldirectord.cf", "mon": "/etc/ha.d/mon.cf"} {
		r := c.runWithin(6*patience, "director", tester, "-n", "res", "-o", "configfile="+file, dir+agent)
		if r.code != 0 || !strings.Contains(r.out, "passed all tests\n") {
			t.Error(r)
		}
	}
}
