package ldirectord

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
	"github.com/quorate/quorate/pkg/probe"
	"github.com/quorate/quorate/pkg/test/lab/vm"
)

// hosts are the names that the tests know.
func hosts(name string) ([]netip.Addr, error) {
	if a, ok := map[string]string{"sql01": "10.0.0.1", "sql03": "10.0.0.3", "web": "10.0.0.7", "six": "2001:db8::7"}[name]; ok {
		return []netip.Addr{netip.MustParseAddr(a)}, nil
	}
	return nil, errors.New("no such host")
}

func parse(t *testing.T, text string) *Config {
	t.Helper()
	c, remarks := Parse("x.cf", text, hosts)
	if c == nil {
		t.Fatalf("refused: %v", remarks)
	}
	return c
}

// One service with everything that can be said of it.
func TestWholeService(t *testing.T) {
	c := parse(t, `# remarks and blanks
checktimeout = 3
negotiatetimeout=7
checkinterval = 6
quiescent = no
fallback = 127.0.0.1:80
emailalert="a@x, b@x"
emailalertstatus = running,stopping
maintenancedir = /etc/down
autoreload=yes
virtual=192.168.71.205:http
	servicename=Web Site
	comment=Call "Jo" # first
	real=192.168.71.220:80 masq
	real = web:8080 masq 5 "/other.html", "all (well|fine)" "<l:5>" <u:9>
	real=sql01->sql03:80 masq weight=2
	scheduler=rr
	persistent=600
	netmask=255.255.255.0
	request="index.html"
	receive="Test Page"
	virtualhost=www.x.y.z
	failurecount=3
	quiescent=yes
`)
	dest := func(a string, w int) ipvs.Destination {
		return ipvs.Destination{Addr: netip.MustParseAddrPort(a), Forward: ipvs.Masq, Weight: w}
	}
	web := dest("10.0.0.7:8080", 5)
	web.Lower, web.Upper = 5, 9
	ask := func(a, request, receive string) probe.Spec {
		return probe.Spec{Kind: "http", Addr: netip.MustParseAddrPort(a), Timeout: 7 * time.Second, Request: request, Receive: receive, Host: "www.x.y.z", Ldirectord: true}
	}
	var reals []Real
	reals = append(reals, Real{14, "192.168.71.220", dest("192.168.71.220:80", 1), ask("192.168.71.220:80", "index.html", "Test Page")},
		Real{15, "web", web, ask("10.0.0.7:8080", "/other.html", "all (well|fine)")})
	for i := range 3 {
		a := fmt.Sprintf("10.0.0.%d", i+1)
		reals = append(reals, Real{16, a, dest(a+":80", 2), ask(a+":80", "index.html", "Test Page")})
	}
	want := &Config{File: "x.cf", AutoReload: true, LogFile: defaultLog, MaintenanceDir: "/etc/down", Virtuals: []Virtual{{
		Line: 11, Service: ipvs.Service{Protocol: ipvs.TCP, Addr: netip.MustParseAddrPort("192.168.71.205:80"), Scheduler: "rr", Persistent: 10 * time.Minute, Group: 24},
		Reals: reals, Fallback: &Real{Line: 6, Host: "127.0.0.1", Destination: ipvs.Destination{Addr: netip.MustParseAddrPort("127.0.0.1:80"), Forward: ipvs.Route, Weight: 1}},
		Quiescent: true, Readd: true, CleanStop: true, Failures: 3, Interval: 6 * time.Second,
		Alert: Alert{To: []string{"a@x", "b@x"}, When: map[State]bool{Running: true, Stopping: true}}, Name: "Web Site", Comment: `Call "Jo"`,
	}}}
	if d := cmp.Diff(want, c, cmp.Comparer(func(a, b netip.AddrPort) bool { return a == b })); d != "" {
		t.Error(d)
	}
}

// How a service is checked follows from its port, its protocol and the kind of check.
func TestKindsOfChecks(t *testing.T) {
	for _, tc := range []struct{ virtual, keys, want string }{
		{"10.1.1.1:21", "", "ftp 10.0.0.7:21 30s"},
		{"10.1.1.1:443", "", "https 10.0.0.7:443 30s"},
		{"10.1.1.1:53", "", "dns udp 10.0.0.7:53 30s"},
		{"10.1.1.1:53", "protocol=tcp", "dns 10.0.0.7:53 30s"},
		{"10.1.1.1:5060", "protocol=udp\nchecktimeout=1", "sip udp 10.0.0.7:5060 1s"},
		{"10.1.1.1:80", "checktype=connect\nnegotiatetimeout=9", "connect 10.0.0.7:80 9s"},
		{"10.1.1.1:80", "checktype=4\ncheckport=81", "http every 4 10.0.0.7:81 30s"},
		{"10.1.1.1:7000", "checktype=4", "connect 10.0.0.7:7000 5s"},
		{"10.1.1.1:80", "checktype=ping\ncheckcount=3", "ping 10.0.0.7:80 15s"},
		{"10.1.1.1:80", "checktype=external\ncheckcommand=/bin/x", "external /bin/x [10.1.1.1 80 10.0.0.7 80] 5s"},
		{"7", "checktype=external-perl", "external /bin/true [7 0 10.0.0.7 0] 5s"},
		{"7", "service=http\nreceive=ok", "http 10.0.0.7:80 30s"},
		{"10.1.1.1:80", `request="https://web:444/x"`, "https 10.0.0.7:444 30s"},
		{"10.1.1.1:7000", "", "on"},
		{"10.1.1.1:80", "checktype=on", "on"},
		{"10.1.1.1:80", "checktype=off", "off"},
		{"10.1.1.1:5432", "login=a\ndatabase=b\nrequest=SELECT 1", "pgsql 10.0.0.7:5432 30s"},
	} {
		v := parse(t, "virtual="+tc.virtual+"\n\treal=web masq\n\t"+strings.ReplaceAll(tc.keys, "\n", "\n\t")).Virtuals[0]
		s := v.Reals[0].Check
		got := string(s.Kind)
		if s.Every > 0 {
			got += fmt.Sprintf(" every %d", s.Every)
		}
		if s.UDP {
			got += " udp"
		}
		if s.Kind == probe.External {
			got += fmt.Sprintf(" %s %v", s.Command, s.Args)
		} else {
			got += " " + s.Addr.String()
		}
		got += " " + s.Timeout.String()
		if v.Mode != Checked {
			got = map[Mode]string{On: "on", Off: "off"}[v.Mode]
		}
		if got != tc.want {
			t.Errorf("virtual=%s %q: %s, want %s", tc.virtual, tc.keys, got, tc.want)
		}
		if v.Mode == Checked {
			if _, err := probe.New(s); err != nil {
				t.Error(err)
			}
		}
	}
}

// What is wrong is said with its line, all of it at once, and nothing is taken.
func TestRefusals(t *testing.T) {
	for text, want := range map[string]string{
		"virtual=10.0.0.1:80\n\treal=10.0.0.2:80 gate\n\treceive=\"(\"": `x.cf:3: error: receive = (: "(" is not a regular expression`,
		"virtual=10.0.0.1:80\n\treal=10.0.0.2:80":                       "x.cf:2: error: 10.0.0.2:80: the way of forwarding is missing (write ADDRESS",
		"virtual=10.0.0.1:80\n\treal=10.0.0.2::80 gate":                 `x.cf:2: error: 10.0.0.2::80 gate: "10.0.0.2::80" is not ADDRESS:PORT`,
		"virtual=10.0.0.1:80\n\treal=nobody:80 gate":                    "x.cf:2: error: nobody:80 gate: host nobody is not found (no such host); add it to /etc/hosts",
		"virtual=10.0.0.1":                       "x.cf:1: error: virtual = 10.0.0.1: the port is missing",
		"virtual=10.0.0.1:80\n\tscheduler=best":  "x.cf:2: error: scheduler = best: is not one of rr, wrr",
		"virtual=10.0.0.1:80\nscheduler=rr":      "x.cf:2: error: scheduler belongs to a virtual service, but stands at the beginning of the line (indent it",
		"virtual=10.0.0.1:80\n\tautoreload=yes":  "x.cf:2: error: autoreload holds for the whole file",
		"frob=1":                                 `x.cf:1: error: there is no key "frob"`,
		"quiescent":                              `x.cf:1: error: "quiescent" has no value`,
		"virtual=10.0.0.1:3306\n\treal=web gate": "x.cf:1: error: service mysql cannot be asked without login",
		"virtual=10.0.0.1:80\n\treal=web gate\nvirtual=10.0.0.1:80":            "x.cf:3: error: virtual service 10.0.0.1:80 stands in line 1 already",
		"virtual=10.0.0.1:80\n\treal=10.0.0.9->10.0.0.2:80 gate":               "the range ends before it begins",
		"virtual6=[2001:db8::1]:80\n\treal6=10.0.0.2:80 gate":                  "address 10.0.0.2 is of another family",
		"virtual=10.0.0.1:80\n\tprotocol=fwm":                                  "x.cf:2: error: virtual service 10.0.0.1:80 is an address",
		"checkinterval=0":                                                      "x.cf:1: error: checkinterval = 0: is not a whole number from 1",
		"emailalertstatus=none,all\nquiescent=maybe":                           "x.cf:2: error: quiescent = maybe: is not one of yes, no",
		"virtual=10.0.0.1:80\n\treal=10.0.0.2:80 gate\n\treal=10.0.0.3 gate x": `x.cf:3: error: 10.0.0.3 gate x: "x" has no meaning there`,
	} {
		c, remarks := Parse("x.cf", text, hosts)
		if err := diag.Refusal(remarks); c != nil || err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, remarks, want)
		}
	}
}

// What is odd is taken, with a word.
func TestWarnings(t *testing.T) {
	for text, want := range map[string]string{
		"virtual=10.0.0.1:80\n\treal=web:81 gate":                            "x.cf:2: warning: web:81: port 81 becomes 80: only masq changes ports",
		"virtual=10.0.0.1:80\n  real=web gate":                               "x.cf:2: warning: real is indented by 2 blanks",
		"virtual=10.0.0.1:80\n\treal=web gate\n\treal=10.0.0.7:80 gate":      "x.cf:3: warning: real server 10.0.0.7:80 stands in line 2 already, which counts (remove one of them)",
		"virtual=10.0.0.1:7000\n\treal=web gate":                             "x.cf:1: warning: the servers of 10.0.0.1:7000 are not checked",
		"virtual=10.0.0.1:80\n\treal=web gate\n\tcheckinterval=3":            "checkinterval of a virtual service counts only with fork = yes; 10s does",
		"virtual=10.0.0.1:80\n\tscheduler=wlc\n\tscheduler=rr":               "x.cf:3: warning: scheduler stands in line 2 already",
		"virtual=10.0.0.1:1521\n\tlogin=a\n\tdatabase=b\n\trequest=SELECT 1": "of an Oracle server only the listener is asked",
	} {
		c, remarks := Parse("x.cf", text, hosts)
		if s := fmt.Sprint(remarks); c == nil || !strings.Contains(s, want) {
			t.Errorf("%q: %s, want %s", text, s, want)
		}
	}
}

// Debian's sample, with every example of it switched on.
func TestDebianSample(t *testing.T) {
	root, err := vm.Unpacked("ldirectord")
	if err != nil {
		t.Skipf("SKIPPED: the package ldirectord cannot be fetched: %v", err)
	}
	b, err := os.ReadFile(filepath.Join(root, "usr/share/doc/ldirectord/examples/ldirectord.cf"))
	if err != nil {
		t.Fatal(err)
	}
	text := regexp.MustCompile(`(?m)^#+((?:virtual6?|\t\w+) ?=)`).ReplaceAllString(string(b), "$1")
	text = strings.ReplaceAll(text, "::5060 gate", ":5060 gate") // a slip of the sample
	seen := 0
	text = regexp.MustCompile(`(?m)^virtual6?=.*:`).ReplaceAllStringFunc(text, func(s string) string {
		seen++ // each on an address of its own
		if strings.Contains(s, "[") {
			return s
		}
		return fmt.Sprintf("virtual=192.168.7.%d:", seen)
	})
	c := parse(t, text)
	if len(c.Virtuals) < 18 {
		t.Errorf("%d virtual services", len(c.Virtuals))
	}
}
