package lvsimport

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/lvs"
)

func valueIn(t *testing.T, p *Plan, id, tag, name string) string {
	t.Helper()
	root, _ := p.Apply(cib.Empty("")) // imported has tried
	e, err := edit.Find(root, id)
	if err != nil {
		t.Fatal(err)
	}
	return edit.Value(e, tag, name)
}

func TestPreference(t *testing.T) {
	for body, want := range map[string]string{
		"state MASTER": "n1 0s false", "state MASTER\nnopreempt": "n1 0s true", "state MASTER\npreempt_delay 30": "n1 0s true",
		"state BACKUP": " 0s false", "preempt_delay 30": "n1 30s false", "preempt_delay 0.5": "n1 500ms false", "nopreempt\npreempt_delay 30": " 0s false",
	} {
		p := imported(t, instanceWith(body))
		g := p.Groups[0]
		if got := fmt.Sprint(g.Prefer, " ", g.Failback, " ", notesOf(p, Warning) != "[]"); got != want {
			t.Errorf("%q: %s, want %s", body, got, want)
		}
		if stored := valueIn(t, p, "web", "meta_attributes", "failback.after"); (stored != "") != (g.Failback > 0) {
			t.Errorf("%q: failback %q", body, stored)
		}
	}
}

func TestRoutes(t *testing.T) {
	for line, want := range map[string]string{
		"0.0.0.0/0 via 10.0.0.1 dev eth0 metric 20":                           "destination 0.0.0.0/0 gateway 10.0.0.1 device eth0 metric 20",
		"src 10.0.0.2 to 10.1.0.0/16 dev eth1 scope link table 7":             "source 10.0.0.2 destination 10.1.0.0/16 device eth1 scope link table 7",
		"blackhole 10.1.0.0/16 no_track":                                      "type blackhole destination 10.1.0.0/16",
		"inet6 default dev eth0":                                              "family ip6 destination default device eth0",
		"10.1.0.0/16 via 10.0.0.1 or 10.0.0.2 dev eth1":                       "destination 10.1.0.0/16 nexthops via 10.0.0.1 dev eth1, via 10.0.0.2 dev eth1",
		"10.1.0.0/16 nexthop via 10.0.0.1 weight 2 nexthop dev eth1 mtu 1400": "destination 10.1.0.0/16 mtu 1400 nexthops via 10.0.0.1 weight 2, dev eth1",
		"10.1.0.0/16 dev eth1 realms 3":                                       "", "10.1.0.0/16": "", "10.1.0.1/16 dev eth1": "", "10.1.0.0/16 dev eth1 metric low": "", "via 10.0.0.1": "",
	} {
		p := imported(t, instanceWith("virtual_routes {\n"+line+"\n}"))
		if got := strings.Join(slices.Concat(p.Groups[0].Routes...), " "); got != want || (notesOf(p, Dropped) != "[]") != (want == "") {
			t.Errorf("%s: %s %v", line, got, p.Notes)
		}
	}
}

func TestInterfaceOfARouteIsTracked(t *testing.T) {
	for line, want := range map[string]int{"10.1.0.0/16 dev eth7\n10.2.0.0/16 dev eth7": 1, "10.1.0.0/16 dev eth7 no_track": 0, "10.1.0.0/16 dev eth0": 0, "10.1.0.0/16 via 10.0.0.1": 0} {
		if got := imported(t, instanceWith("virtual_routes {\n"+line+"\n}")).Groups[0].Tracks; len(got) != want || want > 0 && got[0].Interface != "eth7" {
			t.Errorf("%s: %v", line, got)
		}
	}
}

func TestAnnouncements(t *testing.T) {
	for _, c := range []struct{ global, own, want string }{
		{"vrrp_garp_interval 0\nvrrp_gna_interval 0", "", ",,5s,,"},
		{"vrrp_min_garp", "", "1,,,,"},
		{"vrrp_garp_master_repeat 2\nvrrp_garp_master_delay 3\nvrrp_garp_interval 0.05", "garp_master_delay 10\ngarp_master_refresh 60", "2,50,10s,60s,1"},
	} {
		p := imported(t, "global_defs {\n"+c.global+"\n}\n"+instanceWith(c.own))
		var got []string
		for _, name := range []string{"arp_count", "arp_interval", "arp_repeat_delay", "arp_refresh_interval", "arp_count_refresh"} {
			got = append(got, valueIn(t, p, "web-ip1", "instance_attributes", name))
		}
		if strings.Join(got, ",") != c.want || len(p.Notes) > 0 {
			t.Errorf("%+v: %q %v", c, got, p.Notes)
		}
	}
}

func TestLinkLocalAddressOnTwoInterfaces(t *testing.T) {
	p := imported(t, instanceWith("virtual_ipaddress_excluded {\nfe80::1/64\nfe80::1/64\n}")+"vrrp_instance dmz {\ninterface eth1\nvirtual_ipaddress {\nfe80::1/64\n192.0.2.1\n}\n}")
	if len(p.Groups[0].Addresses) != 2 || len(p.Groups[1].Addresses) != 1 || strings.Count(notesOf(p, Dropped), "twice") != 2 {
		t.Error(p.Groups[0], p.Groups[1], p.Notes)
	}
	root, _ := p.Apply(cib.Empty(""))
	// Under another name than its members, the group does not pass for an earlier import.
	e := lvs.NewEditor(root)
	dmz := e.Resources.All("group")[1]
	e.Resources = e.Resources.WithReplaced(dmz, dmz.WithAttr("id", "own"))
	root = e.Root()
	if _, err := imported(t, "vrrp_instance x {\ninterface eth1\nvirtual_ipaddress {\nfe80::1\n}\n}").Apply(root); err == nil {
		t.Error("one interface has the address twice")
	}
}

func TestNotifyScriptsFindTheirResources(t *testing.T) {
	p := imported(t, "global_defs {\nscript_user root\n}\nvrrp_sync_group both {\ngroup {\nweb\nrole\n}\nnotify /bin/true\n}\n"+
		instanceWith("priority 150\nnotify \"/bin/true x\"\nnotify /bin/false\nvirtual_ipaddress {\n192.0.2.2\n}")+
		"vrrp_instance role {\nstate MASTER\nnotify /bin/true\n}\nvrrp_instance alone {\nnotify /bin/true\n}\nvrrp_instance idle {\n}")
	var got []string
	for _, id := range []string{"both", "both-ip1", "both-ip2", "alone", "alone-role1"} {
		meta := func(name string) string { return valueIn(t, p, id, "meta_attributes", name) }
		got = append(got, strings.Join([]string{meta("notify.program"), meta("notify.vrrp-priority"), meta("without-quorum")}, ","))
	}
	want := []string{"/bin/true GROUP both,0,serve", "/bin/true x INSTANCE web,150,", "/bin/true INSTANCE role,255,", "/bin/true INSTANCE alone,100,", ",,"}
	if diff := cmp.Diff(want, got); diff != "" || len(p.Groups) != 2 {
		t.Error(diff, p.Groups)
	}
}

// failing returns the names of the tracks that count against this machine.
func failing(p *Plan) (names []string) {
	for _, t := range p.Groups[0].Tracks {
		if exec.Command("/bin/sh", "-c", t.upright().Script).Run() != nil {
			names = append(names, t.Name)
		}
	}
	return names
}

func TestTrackedFile(t *testing.T) {
	for _, c := range []struct{ content, settings, want string }{
		{"0\n", "weight 0", ""}, {"1", "weight 0", "f"}, {" 0x10 \n", "weight 0", "f"}, {"abc", "weight 0", ""}, {"$(exit 1)", "weight 0", ""}, {"1", "weight 0 reverse", ""}, {"0", "weight 0 reverse", "f"},
		{"", "weight 0", ""}, {"", "weight 0\ninit_file 1", "f"},
		{"5", "", ""}, {"0", "", "f-raised"}, {"-253", "", "f-lowered f-raised"}, {"-254", "", "f f-lowered f-raised"},
		{"1", "weight -254", "f f-lowered f-raised"}, {"1", "weight 20 reverse", "f-lowered f-raised"},
	} {
		file := filepath.Join(t.TempDir(), "missing")
		if c.content != "" {
			file = writeScript(t, c.content, 0o600)
		}
		p := imported(t, "vrrp_track_file f {\nfile "+file+"\n"+c.settings+"\n}\n"+instanceWith("track_file {\nf\n}"))
		if got := strings.Join(failing(p), " "); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestTrackedProcess(t *testing.T) {
	track := func(settings string) *Plan {
		return imported(t, "vrrp_track_process p {\n"+settings+"\n}\n"+instanceWith("track_process {\np\n}"))
	}
	if got := track("process haproxy\nterminate_delay 2.5").Groups[0].Tracks[0].asCheck(); got != "process:haproxy interval=1s timeout=10s failures=4" {
		t.Error(got)
	}
	if _, err := exec.LookPath("pgrep"); err != nil {
		t.Skip("SKIPPED: pgrep is not installed")
	}
	name := fmt.Sprint("sh.", os.Getpid())
	program := filepath.Join(t.TempDir(), name)
	if err := os.Symlink("/bin/sh", program); err != nil {
		t.Fatal(err)
	}
	process := exec.Command(program, "-s", "first", "second")
	input, _ := process.StdinPipe()
	if err := process.Start(); err != nil {
		t.Fatal(err)
	}
	defer process.Wait()
	defer input.Close()
	for settings, want := range map[string]bool{
		name + "\nweight 0 reverse": false, name + "\nquorum_max 1": true, name + "\nquorum 2": false, name + "\nquorum_max 0": false, "absent" + name + "\nquorum_max 0": true,
		program + "\nfull_command": true, program + "\nparam_match partial": false, program + " -s first second": true, program + " -s first": false,
		program + " -s first\nparam_match partial": true, program + " -s fir\nparam_match partial": false, program + " -s fir\nparam_match initial": true,
	} {
		if p := track("process " + settings); (failing(p) == nil) != want {
			t.Errorf("%q: %s", settings, p.Groups[0].Tracks[0].Script)
		}
	}
}

func TestUntestedNodeIsNotFit(t *testing.T) {
	for weight, want := range map[string]string{"0": "-INFINITY ne ok", "0 reverse": "-INFINITY ne ok", "-20": "20000 eq ok"} {
		root, _ := imported(t, tracking("/bin/true\nweight "+weight)).Apply(cib.Empty(""))
		rule := root.Path("configuration", "constraints", "rsc_location", "rule")
		if test := rule.First("expression"); rule.Get("score")+" "+test.Get("operation")+" "+test.Get("value") != want {
			t.Errorf("weight %s: %v", weight, rule)
		}
	}
}

func TestMail(t *testing.T) {
	const defs = "global_defs {\nnotification_email {\na@example.org b@example.org\nroot\n}\nnotification_email_from lb@example.org\n%s\n}\n"
	const server = "virtual_server 192.0.2.1 80 {\nprotocol TCP\nreal_server 10.0.0.1 80\n}"
	for _, c := range []struct{ global, rest, want string }{
		{"smtp_server 10.0.0.9", instanceWith("smtp_alert"), "10.0.0.9:25"},
		{"smtp_server ::1 587\nsmtp_alert_vrrp on", instanceWith(""), "[::1]:587"},
		{"smtp_server mail", server, "mail:25"},
		{"smtp_server mail\nsmtp_alert_checker off", server, ""},
		{"smtp_server mail\nsmtp_alert", instanceWith("smtp_alert no"), ""},
		{"smtp_server mail", instanceWith(""), ""},
		{"", instanceWith("smtp_alert"), ""},
	} {
		p := imported(t, fmt.Sprintf(defs, c.global)+c.rest)
		switch m := p.Mail; {
		case c.want == "" && (m != nil || notesOf(p, Dropped) != "[]" || !strings.Contains(notesOf(p, Unneeded), "no mail is sent")),
			c.want != "" && (m == nil || m.Server != c.want || m.To != "a@example.org,b@example.org" || m.From != "lb@example.org" || !strings.Contains(notesOf(p, Dropped), `"root"`)):
			t.Errorf("%+v: %+v %v", c, m, p.Notes)
		}
	}
}

func TestRetriesAndWeights(t *testing.T) {
	for checker, want := range map[string]string{
		"TCP_CHECK {\nretry 3\n}":                            "4 1s false",
		"TCP_CHECK {\ndelay_before_retry 7\n}":               "2 7s false",
		"HTTP_GET {\nurl {\npath /\n}\n}":                    "2 3s false",
		"DNS_CHECK":                                          "4 0s false",
		"MISC_CHECK {\nmisc_path /bin/true\nmisc_dynamic\n}": "1 0s true",
	} {
		v, _ := imported(t, "virtual_server 192.0.2.1 80 {\nprotocol TCP\ndelay_loop 20\nreal_server 10.0.0.1 80 {\n"+checker+"\n}\n}").Services[0].Compile()
		if got := fmt.Sprint(v.Failures, v.Retry, v.Reals[0].Check.Weighs); got != want {
			t.Errorf("%s: %s, want %s", checker, got, want)
		}
	}
}

func TestPreferredLifetime(t *testing.T) {
	const director = "virtual_server fd00::1 80 {\nprotocol TCP\nreal_server fd01::1 80 {\n}\n}"
	for _, c := range []struct {
		address, more, want string
		noted               bool
	}{
		{"fd00::1/64", "", "forever", false}, {"fd00::1", "", "0", false}, {"fd00::1/128 preferred_lft forever", "", "forever", false},
		{"fd00::1/64 preferred_lft 0", "", "0", false}, {"fd00::1/64 preferred_lft soon", "", "forever", true},
		{"fd00::1/64", director, "0", true}, {"fd00::1/64 preferred_lft forever", director, "forever", false},
	} {
		p := imported(t, "vrrp_instance web {\ninterface eth0\nvirtual_ipaddress {\n"+c.address+"\n}\n}\n"+c.more)
		if got := valueIn(t, p, "web-ip1", "instance_attributes", "preferred_lft"); got != c.want || strings.Contains(fmt.Sprint(p.Notes), "preferred_lft") != c.noted {
			t.Errorf("%+v: %s %v", c, got, p.Notes)
		}
	}
}
