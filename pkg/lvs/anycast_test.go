package lvs

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
)

func TestAnycastAddressDoesNotFloat(t *testing.T) {
	anycast := func(address string, settings ...string) Service {
		return service("web", address, append([]string{"anycast", "yes", "method", "dr"}, settings...)...)
	}
	root := store(t, cib.Empty(""), "lvs-directors web", service("web", "192.0.2.10:80"))
	e := NewEditor(store(t, root, "lvs-directors", anycast("192.0.2.10:80")))
	e.Resources = e.Resources.WithChild(Address("vip", netip.MustParseAddr("192.0.2.20"), "", ""))
	for want, services := range map[string][]Service{
		"use --method dr":            {anycast("192.0.2.10:80", "method", "nat")},
		"replies cannot return":      {anycast("192.0.2.10:80", "real", "10.0.0.11 method=nat")},
		"has no gateway":             {anycast("192.0.2.10:80", "gateway", "10.0.0.254")},
		"routers can pass on":        {anycast("fwmark:1")},
		"one of yes, no":             {anycast("192.0.2.10:80", "anycast", "on")},
		"floats for virtual service": {anycast("192.0.2.10:80"), service("tls", "192.0.2.10:443")},
		"the resource vip has it":    {anycast("192.0.2.20:80")},
	} {
		if _, err := Write(e.Root(), Setup{Services: services}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
