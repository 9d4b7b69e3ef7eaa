package lvs

import (
	"strings"
	"testing"
)

func TestRemovalLeavesTheGatewayToThoseWhoUseIt(t *testing.T) {
	for _, c := range []struct {
		own           string
		other         Service
		gateway, note string
	}{
		{"10.0.0.254", service("shop", "192.0.2.10:81", "real", "10.0.0.12"), "10.0.0.254", "stays"},
		{"10.0.0.254", service("shop", "192.0.2.11:80"), "10.0.0.254", "stays"},
		{"10.0.0.254", service("shop", "fwmark:7"), "10.0.0.254", "stays"},
		{"10.0.0.254", service("shop", "192.0.2.11:80", "real", "10.0.0.12"), "", ""},
		{"10.0.0.254", service("shop", "192.0.2.10:81", "method", "dr"), "", ""},
		{"10.0.0.254", service("shop", "192.0.2.10:81", "gateway", "10.0.0.253"), "10.0.0.253", ""},
		{"", service("shop", "192.0.2.11:80"), "", "If 192.0.2.10 is their router"},
	} {
		s := Setup{Services: []Service{service("web", "192.0.2.10:80", "gateway", c.own), c.other}}
		note := strings.Join(s.Remove("web"), "\n")
		if len(s.Services) != 1 || s.Services[0].Get("gateway") != c.gateway || !strings.Contains(note, c.note) || (note == "") != (c.note == "") || s.Validate() != nil {
			t.Errorf("left: %v, with the note %q; want the gateway %q and %q", s.Services, note, c.gateway, c.note)
		}
	}
}
