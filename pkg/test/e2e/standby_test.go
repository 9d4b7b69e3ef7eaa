package e2e

import (
	"strings"
	"testing"
	"time"
)

// TestStandbyAndTakeover gives each command that moves lines each of its words, and no
// address is ever on two nodes.
func TestStandbyAndTakeover(t *testing.T) {
	t.Parallel()
	hacf := strings.NewReplacer("serial /dev/ttyS0\n", "", "respawn hacluster /usr/lib/heartbeat/ipfail\n", "").Replace(lanHaCf)
	p := newV1Pair(t, [2]string{slave5, slave6}, "192.168.10", hacf, "slave6 192.168.10.51\nslave5 192.168.10.52\n", nil)
	p.start()
	p.formed(slave5, slave6)
	p.owned(first51, slave6)
	p.owned(second52, slave5)
	one, two := p.lab.NewSampler(first51, time.Millisecond), p.lab.NewSampler(second52, time.Millisecond)
	for _, c := range []struct {
		at, command string
		of6, of5    string // who has the line of slave6, and that of slave5, then
		on6, on5    string // what cl_status says there
	}{
		{slave6, "hb_standby foreign", slave6, slave5, "local", "local"}, // it has none
		{slave6, "hb_takeover foreign", slave6, slave6, "all", "none"},
		{slave6, "hb_standby foreign", slave6, slave5, "local", "local"},
		{slave5, "hb_takeover all", slave5, slave5, "none", "all"},
		{slave5, "hb_standby failback", slave6, slave5, "local", "local"},
		{slave5, "hb_takeover", slave5, slave5, "none", "all"},
		{slave5, "hb_standby local", slave5, slave6, "foreign", "foreign"},
		{slave5, "hb_takeover local", slave5, slave5, "none", "all"},
		{slave6, "hb_takeover failback", slave6, slave5, "local", "local"},
		{slave5, "hb_standby all", slave6, slave6, "all", "none"},
		{slave6, "hb_standby", slave5, slave5, "none", "all"},
		{slave6, "hb_takeover local", slave6, slave5, "local", "local"},
	} {
		argv := strings.Fields(c.command)
		p.ok(c.at, argv...)
		t.Logf("%s on %s", c.command, c.at)
		p.owned(first51, c.of6)
		p.owned(second52, c.of5)
		p.holds(slave6, c.on6)
		p.holds(slave5, c.on5)
	}
	one.Stop()
	two.Stop()
	neverTwice(t, one)
	neverTwice(t, two)
}
