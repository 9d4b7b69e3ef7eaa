package readiness

import (
	"net"
	"net/netip"
	"strings"
	"testing"
)

func TestAProbeThatCannotBeMadeProvesNothing(t *testing.T) {
	// No interface has this index, so nothing is sent.
	on := func(flags net.Flags, address string) *host {
		return &host{links: []*link{{Interface: net.Interface{Index: 1 << 30, Name: "e0", Flags: flags, HardwareAddr: make([]byte, 6)}, addresses: []netip.Prefix{netip.MustParsePrefix(address)}}}}
	}
	for name, c := range map[string]struct {
		*host
		nic, says string
	}{
		"no interface": {&host{}, "", "no interface"},
		"down":         {on(0, "192.0.2.1/24"), "", "e0 is down"},
		"no carrier":   {on(net.FlagUp, "192.0.2.1/24"), "", "no carrier"},
		"no socket":    {on(net.FlagUp|net.FlagRunning, "198.51.100.1/24"), "e0", ""},
	} {
		if how, err := c.inUse(t.Context(), netip.MustParseAddr("192.0.2.9"), c.nic); how != "" || err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: got %q, %v", name, how, err)
		}
	}
}
