package lvs

import (
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
)

func service(name, address string, settings ...string) Service {
	s := Service{Name: name, Settings: map[string]string{"address": address}, Reals: []string{"10.0.0.11"}}
	for p := range slices.Chunk(settings, 2) {
		switch p[0] {
		case "real":
			s.Reals = []string{p[1]}
		case "check":
			s.Checks = append(s.Checks, p[1])
		default:
			s.Settings[p[0]] = p[1]
		}
	}
	return s
}

func TestMistakes(t *testing.T) {
	for _, c := range [][3]string{
		{"address", "192.0.2.10", "with a port"}, {"address", "0.0.0.0:80", "with a port"}, {"address", "192.0.2.10:0", "persistent"},
		{"address", "127.0.0.1:80", "can move"}, {"gateway", "127.0.0.1", "second address"},
		{"method", "direct", "nat, dr, tunnel"}, {"scheduler", "random", "one of rr"}, {"interval", "0", "at least 100ms"},
		{"netmask", "33", "1 to 32"}, {"gateway", "2001:db8::1", "same family"}, {"sheduler", "rr", "no setting"},
		{"real", "10.0.0.300", "not an IP address"}, {"real", "web1", "no address"}, {"real", "2001:db8::1", "family"}, {"real", "192.0.2.10", "floating address"},
		{"real", "10.0.0.1 weight=-1", "0 to 65535"}, {"real", "10.0.0.1:81 method=dr", "use the method nat"}, {"fallback", "x", "fallback"},
		{"check", "htp:/", "no kind"}, {"check", "http://host/x", "not a URL"}, {"check", "tcp:8080", "port=NUMBER"},
		{"check", "http:/ expect=(", "regular expression"}, {"check", "http:/ expect=all well", "quote text"},
		{"check", "http:/ status=2xx", "status codes"}, {"check", "http:'/\r\nX: y'", "control character"}, {"check", "external", "command is missing"},
	} {
		if _, err := service("web", "192.0.2.10:80", c[0], c[1]).Compile(); err == nil || !strings.Contains(err.Error(), c[2]) {
			t.Errorf("%s %q: %v, want %q", c[0], c[1], err, c[2])
		}
	}
}

// store writes services, and checks that the CIB is valid, stable and reads back the same.
func store(t *testing.T, root *cib.Element, resources string, services ...Service) *cib.Element {
	t.Helper()
	root, err := Write(root, Setup{Services: services})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := cib.ApplyOp(cib.Empty(""), cib.Op{Verb: cib.VerbReplace, Scope: "configuration", XML: root.First("configuration")}); err != nil {
		t.Fatal(err)
	}
	back, err := Read(root)
	if err != nil || !reflect.DeepEqual(back.Services, services) {
		t.Fatalf("read back %v (%v), want %v", back.Services, err, services)
	}
	if again, _ := Write(root, back); !cib.Equal(root, again) {
		t.Errorf("a second write changes %v", cib.Diff(root, again))
	}
	var ids []string
	for _, r := range NewEditor(root).Resources.Children {
		ids = append(ids, r.ID())
	}
	if got := strings.Join(ids, " "); got != resources {
		t.Errorf("resources %q, want %q", got, resources)
	}
	return root
}

func TestAddressesComeAndGoWithServices(t *testing.T) {
	web := service("web", "192.0.2.10:80", "check", `http:/ expect="<a & b>"`, "gateway", "10.0.0.254")
	tls, six := service("tls", "192.0.2.10:443"), service("six", "[2001:db8::10]:53", "real", "[2001:db8::11]:54 weight=2 drained=yes")
	root := store(t, cib.Empty(""), "lvs-directors web web-gateway six", web, tls, six)
	root = store(t, root, "lvs-directors web", tls)
	root = store(t, root, "lvs-directors web", service("tls", "192.0.2.10:443", "nic", "eth7"))
	e := NewEditor(root)
	if nic := attribute(child(e.Resources, "web"), "instance_attributes", "nic"); nic != "eth7" {
		t.Errorf("nic is %q", nic)
	}
	e.Constraints = e.Constraints.WithChild(cib.New("rsc_location", "id", "mine", "rsc", "web", "node", "n1", "score", "5"))
	if root = store(t, e.Root(), ""); !cib.Equal(root, cib.Empty("")) {
		t.Errorf("left over: %s", root)
	}
}

func TestAdministratorsAddressesStay(t *testing.T) {
	web := service("web", "192.0.2.10:80")
	e := NewEditor(cib.Empty(""))
	e.Resources = e.Resources.WithChild(cib.New("group", "id", "g").WithChild(Address("vip", netip.MustParseAddr("192.0.2.10"), "", "")))
	store(t, store(t, e.Root(), "g lvs-directors", web), "g")

	e = NewEditor(store(t, cib.Empty(""), "lvs-directors web", web))
	e.Resources = e.Resources.WithChild(Primitive("app", "Dummy", "1s", "1s"))
	e.Constraints = e.Constraints.WithChild(cib.New("rsc_colocation", "id", "mine", "rsc", "app", "with-rsc", "web", "score", "INFINITY"))
	store(t, e.Root(), "web app")
}

func FuzzReal(f *testing.F) {
	f.Add(`10.0.0.1:81 weight=2 max=9 check='http:/ expect="it'"'"'s \d"'`)
	f.Fuzz(func(t *testing.T, text string) {
		r, err := ParseReal(text)
		if err != nil {
			return
		}
		if back, err := ParseReal(r.String()); err != nil || !reflect.DeepEqual(back, r) {
			t.Errorf("%#v becomes %#v (%v)", r, back, err)
		}
		service("a", "192.0.2.10:80", "real", text).Compile()
	})
}
