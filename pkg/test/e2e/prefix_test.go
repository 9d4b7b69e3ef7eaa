package e2e

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/seedrow"
)

// TestPrefix: below a prefix with files of its own everything lies there: nothing is read
// from /etc/ha.d, and nothing is written to /var/lib/heartbeat.
func TestPrefix(t *testing.T) {
	seedrow.Shows(t, "004-004")
	t.Parallel()
	const prefix = "/srv/ha"
	files := map[string]string{prefix + "/bin/quorate": program(t)["/lab/bin/quorate"]}
	c := newLab(t, files, "lan")
	c.names = []string{slave6}
	c.add(slave6, lab.Link{Name: "eth0", Segment: "lan", Addr: netip.MustParsePrefix("192.168.10.102/24")})
	c.write(slave6, "/etc/ha.d/ha.cf", "nonsense\n", 0o644)
	c.ok(slave6, "sh", "-ec", `cd `+prefix+`
mkdir -p etc/ha.d/resource.d share/heartbeat lib64/heartbeat
printf 'bcast eth0\nkeepalive 200ms\ndeadtime 3\ninitdead 3\nauto_failback off\nnode slave6\n' > etc/ha.d/ha.cf
(umask 077; printf 'auth 1\n1 crc\n' > etc/ha.d/authkeys)
echo 'slave6 192.168.10.51 mark' > etc/ha.d/haresources
printf '#!/bin/sh\necho $0 $* >> /var/log/mark.calls\n' > etc/ha.d/resource.d/mark
chmod +x etc/ha.d/resource.d/mark
ln -s ../../bin/quorate share/heartbeat/hb_standby
ln -s ../../bin/quorate lib64/heartbeat/haresources2cib.py`)
	d, err := c.nodes[slave6].Start(prefix+"/bin/quorate", "run")
	if err != nil {
		t.Fatal(err)
	}
	c.daemons[slave6] = d
	c.owned(first51, slave6)
	c.until("the script of the prefix is called", func() (bool, string) {
		r := c.run(slave6, "cat", "/var/log/mark.calls")
		return strings.Contains(r.out, prefix+"/etc/ha.d/resource.d/mark start\n"), r.String()
	})
	c.ok(slave6, "test", "-s", prefix+"/var/lib/heartbeat/cluster.db")
	if r := c.run(slave6, "test", "-e", "/var/lib/heartbeat"); r.code == 0 {
		t.Error("there is a /var/lib/heartbeat")
	}
	if r := c.run(slave6, prefix+"/share/heartbeat/hb_standby"); !strings.Contains(r.err, " Going standby [all].\n") {
		t.Error(r)
	}
	if out := c.ok(slave6, prefix+"/lib64/heartbeat/haresources2cib.py"); !strings.Contains(out, "192.168.10.51") {
		t.Errorf("another haresources was converted:\n%s", out)
	}
}
