package e2e

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/daemon/guard"
	"github.com/quorate/quorate/pkg/test/seedrow"
)

// stubborn is an init script whose stop fails as often as /var/lib/fail says; with
// /var/lib/lie it fails although it stops.
const stubborn = `#!/bin/sh
echo $* >> /var/log/stubborn.calls
case $1 in
start) touch /run/stubborn ;;
stop)
	n=$(cat /var/lib/fail 2>/dev/null || echo 0)
	if [ $n -gt 0 ]; then echo $((n - 1)) > /var/lib/fail; echo "busy"; exit 1; fi
	rm -f /run/stubborn
	[ ! -e /var/lib/lie ] || exit 1
	;;
status) [ -e /run/stubborn ] && echo running || { echo stopped; exit 3; } ;;
esac
`

// TestStopsAreRepeated: a stop of haresources that fails is tried again. One that never
// succeeds resets the node, whatever the script's status says, and the other node takes over.
func TestStopsAreRepeated(t *testing.T) {
	seedrow.Shows(t, "001-027")
	t.Parallel()
	hacf := strings.NewReplacer("serial /dev/ttyS0\n", "", "respawn hacluster /usr/lib/heartbeat/ipfail\n", "env STOPRETRYMAX=2\n").Replace(lanHaCf)
	p := newV1Pair(t, [2]string{slave5, slave6}, "192.168.10", hacf, "slave6 192.168.10.51 stubborn\nslave5 192.168.10.52\n", map[string]string{"/etc/init.d/stubborn": stubborn})
	const reset = "/var/log/reset"
	for _, name := range p.members() {
		p.write(name, "/var/lib/quorate", "#!/bin/sh\nexport "+guard.ResetFile+"="+reset+"\nexec /lab/bin/quorate run\n", 0o755)
		d, err := p.nodes[name].Start("/var/lib/quorate")
		if err != nil {
			t.Fatal(err)
		}
		p.daemons[name] = d
	}
	p.owned(first51, slave6)
	p.owned(second52, slave5)
	p.formed(slave5, slave6)
	p.sub("it stops at the third try", func(t *testing.T, p *v1Pair) {
		p.write(slave6, "/var/lib/fail", "2\n", 0o644)
		p.ok(slave6, "hb_standby", "local")
		p.owned(first51, slave5)
		p.inOrder(slave6, "give up local HA resources (standby).", "Releasing resource group: slave6 192.168.10.51 stubborn", "ERROR: Return code 1 from /etc/init.d/stubborn",
			"info: Retrying failed stop operation [stubborn]", "ERROR: Return code 1 from /etc/init.d/stubborn", "info: Retrying failed stop operation [stubborn]",
			"Running /etc/ha.d/resource.d/IPaddr 192.168.10.51 stop", "local HA resource release completed (standby).")
	})
	p.sub("the release is told in the name of the process that began it", func(t *testing.T, p *v1Pair) {
		given, done := p.logged(slave6, "give up local HA resources (standby)."), p.logged(slave6, "local HA resource release completed (standby).")
		own := p.logged(slave6, "slave6 wants to go standby [local]")
		id := func(line string) string { entity, _, _ := strings.Cut(line, ":"); return entity }
		if id(given) != id(done) || id(given) == id(own) {
			t.Errorf("processes of these lines:\n%s%s%s", own, given, done)
		}
	})
	p.sub("its stop never succeeds", func(t *testing.T, p *v1Pair) {
		p.ok(slave6, "hb_takeover", "local")
		p.owned(first51, slave6)
		p.write(slave6, "/var/lib/lie", "", 0o644)
		s := p.lab.NewSampler(first51, pollEvery/20)
		p.ok(slave6, "hb_standby", "local")
		p.owned(first51, slave5)
		s.Stop()
		neverTwice(t, s)
		p.logged(slave6, "ERROR: Resource script for stubborn probably not LSB-compliant.")
		p.logged(slave6, "WARN: it (stubborn) MUST succeed on a stop when already stopped")
		p.logged(slave6, "CRIT: Resource STOP failure. Reboot required!")
		p.until("the guard resets the node", func() (bool, string) {
			r := p.run(slave6, "cat", reset)
			return strings.Contains(r.out, "reset: "), r.String() + p.log(slave6)
		})
		delete(p.daemons, slave6)
	})
}
