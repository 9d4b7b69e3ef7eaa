package lvs

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"
)

// checked lists the kinds and ports of a server's checks.
func checked(t *testing.T, s Service) string {
	t.Helper()
	v, err := s.Compile()
	if err != nil {
		t.Fatal(err)
	}
	var list []string
	for c := &v.Reals[0].Check; c != nil && c.Kind != ""; c = c.And {
		list = append(list, fmt.Sprint(c.Kind, " ", c.Addr.Port()))
	}
	return strings.Join(list, ", ")
}

func TestChecksOfSeveralPorts(t *testing.T) {
	for _, c := range [][3]string{
		{"80,443", "tcp", "connect 80, connect 443"},
		{"80, 443", "http:/health", "http 80, connect 443"},
		{"80,443", "http:/health port=8404", "http 8404"},
		{"80,443", "none", ""},
		{"30000-30100,21", "ftp", "ftp 21"},
		{"8000-8010", "tcp", "connect 8000"},
	} {
		if got := checked(t, service("web", "192.0.2.10:"+c[0], "check", c[1])); got != c[2] {
			t.Errorf("%s with %s checks %q, want %q", c[0], c[1], got, c[2])
		}
	}
}

func TestMistakenPorts(t *testing.T) {
	for _, c := range [][2]string{{"80,", "with a port"}, {"90-80", "with a port"}, {"0,80", "with a port"}, {"80-70000", "with a port"}, {"80,70-90", "80 twice"}, {"1-65535", "more than 4096"}} {
		if _, err := service("web", "192.0.2.10:"+c[0]).Compile(); err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%s: %v, want %q", c[0], err, c[1])
		}
	}
	if _, err := service("web", "192.0.2.10:80,443", "real", "10.0.0.11:8080").Compile(); err == nil {
		t.Error("two ports lead to one")
	}
	both := Setup{Services: []Service{service("a", "192.0.2.10:443"), service("b", "192.0.2.10:80,400-500")}}
	if err := both.Validate(); err == nil || !strings.Contains(err.Error(), "192.0.2.10:443 is the address of a") {
		t.Error(err)
	}
}

func TestPersistenceSpansPorts(t *testing.T) {
	v, err := service("ftp", "[2001:db8::10]:21,30000-30009", "real", "2001:db8::11", "persistent", "5m").Compile()
	if err != nil || v.Service.Scheduler != "sh" || len(v.Further) != 10 {
		t.Error(v, err)
	}
}

func TestResolve(t *testing.T) {
	old := service("web", "192.0.2.10:80", "real", "web1 address=10.0.0.11")
	for _, c := range []struct {
		old         *Service
		found, want string
	}{
		{nil, "10.0.0.12 2001:db8::12 127.0.1.1", "web1:8080 address=10.0.0.12 weight=2"},
		{&old, "10.0.0.12", "address=10.0.0.12"},
		{&old, "10.0.0.12 10.0.0.11", "address=10.0.0.11"},
		{&old, "", "keeps the address 10.0.0.11"},
		{nil, "", "cannot be resolved"},
		{nil, "10.0.0.11 10.0.0.12", "several addresses"},
		{nil, "127.0.1.1", "no other machine"},
	} {
		s := service("web", "192.0.2.10:80", "real", "Web1:8080 weight=2")
		notes, err := s.Resolve(c.old, func(string) (list []netip.Addr, err error) {
			for a := range strings.FieldsSeq(c.found) {
				list = append(list, netip.MustParseAddr(a))
			}
			if list == nil {
				err = errors.New("timeout")
			}
			return list, err
		})
		if _, invalid := s.Compile(); !strings.Contains(fmt.Sprint(s.Reals, notes, err), c.want) || (invalid == nil) != (err == nil) {
			t.Errorf("%q gives %v %v %v (%v), want %q", c.found, s.Reals, notes, err, invalid, c.want)
		}
	}
}

func FuzzListen(f *testing.F) {
	f.Add("192.0.2.10:80,443,8000-8010")
	f.Add("[2001:db8::10]:0")
	f.Fuzz(func(t *testing.T, text string) {
		if l, err := parseListen(text); err == nil && (!l.first.IsValid() || len(l.further) >= maxPorts || len(l.single) > len(l.further)) {
			t.Error(l)
		}
	})
}
