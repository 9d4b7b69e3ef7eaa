package lrm

import (
	"net/netip"
	"testing"
)

func TestNoAgentTouchesTheNodesOwnAddress(t *testing.T) {
	a := new(actor)
	own := func(c *Config) {
		c.OwnAddress = func(ip netip.Addr, _ string) bool { return ip == netip.MustParseAddr("2001:db8::2") }
	}
	stage(t, a, own, func(t *testing.T, l *LRM) {
		for _, name := range []string{"monitor", "start", "stop"} {
			op := act("vip", name)
			op.Type, op.Params = "IPaddr2", map[string]string{"ip": "2001:db8:0::2"}
			l.Execute(op)
		}
		same(t, "results", got(l), []string{"vip_monitor_0 rc=6 status=0", "vip_start_0 rc=6 status=0", "vip_stop_0 rc=0 status=0"})
		same(t, "calls of the agent", a.story(), nil)
	})
}
