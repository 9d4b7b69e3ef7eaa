package operate

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/lvs"
)

func TestNATAdviceNamesAReachableRouter(t *testing.T) {
	setup := lvs.Setup{Services: []lvs.Service{
		{Name: "web", Settings: map[string]string{"address": "192.0.2.10:80", "gateway": "10.0.0.254"}},
		{Name: "dns", Settings: map[string]string{"address": "192.0.2.10:53"}},
		{Name: "shop", Settings: map[string]string{"address": "192.0.2.11:80"}},
		{Name: "far", Settings: map[string]string{"address": "203.0.113.1:80"}},
	}}
	nets := Networks{Subnets: []netip.Prefix{netip.MustParsePrefix("192.0.2.0/24")}}
	for _, c := range []struct {
		service, server, router string
		suggestsGateway         bool
	}{
		{"web", "10.0.0.11", "10.0.0.254", false},
		{"dns", "10.0.0.11", "10.0.0.254", false},
		{"shop", "192.0.2.50", "192.0.2.11", false},
		{"shop", "10.0.0.11", "FREE-ADDRESS", true},
		{"far", "10.0.0.11", "203.0.113.1", true},
	} {
		_, commands, note := natNeeds(setup, c.service, []netip.Addr{netip.MustParseAddr(c.server)}, nets)
		if !strings.HasSuffix(commands[0], "via "+c.router) || strings.Contains(note, "--gateway") != c.suggestsGateway {
			t.Errorf("%+v: %q\n%s", c, commands, note)
		}
	}
}
