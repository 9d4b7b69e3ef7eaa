package clusterfile

import (
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/config/agentmeta"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/config/hacf"
)

const twoNodes = "nodes:\n  a: 10.0.0.1\n  b: 10.0.0.2\n"

func membershipFile(t *testing.T, text string) *File {
	t.Helper()
	f, err := Parse("c.yaml", []byte(text))
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	return f
}

func TestMembershipMistakes(t *testing.T) {
	for _, c := range []struct {
		file string
		line int
		text string
	}{
		{twoNodes + "  c d: 10.0.0.3", 4, "not the name"},
		{"nodes: [10.0.0.1]", 1, "not the name"},
		{twoNodes + "  A: 10.0.0.3", 4, "as a on line 2"},
		{twoNodes + "arbiter: B=10.0.0.3", 4, "as b on line 3"},
		{twoNodes + "  c: 10.0.0.300", 4, "not an address"},
		{twoNodes + "  c: 10.0.0.3/24", 4, "not an address"},
		{twoNodes + `  c: "10.0.0.3\nrespawn root /bin/sh"`, 4, "not an address"},
		{twoNodes + "  c: 0.0.0.0", 4, "one machine"},
		{"nodes:\n  a: fd00::1\n  b: FD00:0::1", 3, "already the address of a"},
		{twoNodes + `interface: "eth0\ncrm no"`, 4, "network interface"},
		{"nodes: {a: 10.0.0.1}\ninterface: eth0,eth1", 1, "2 interfaces"},
		{"timers:\n  keepalive: 1\n  deadtime: 1:30", 3, "not a time"},
		{"timers:\n  deadtime: 0", 2, "not a time"},
		{"timers:\n  keepalive: 2\n  deadtime: 3", 3, "too small"},
		{"timers:\n  deadtime: 20\n  initdead: 10", 3, "smaller than deadtime"},
		{"ha.cf:\n  - debug 1\n  - wachdog /dev/watchdog", 3, "did you mean watchdog"},
		{`ha.cf: "debug 1\ncrm no"`, 1, "line break"},
		{"ha.cf: [crm no]", 1, "needs crm yes"},
		{"ha.cf: [deadtime 5]", 1, "under timers"},
		{"ha.cf: [env password=hunter2]", 1, "may hold a secret"},
		{twoNodes + "authkey: hunter2", 4, "must be a reference"},
	} {
		ds := membershipFile(t, c.file).CheckMembership()
		if len(ds) != 1 || ds[0].Line != c.line || ds[0].Remedy == "" || !strings.Contains(ds[0].String(), c.text) || strings.Contains(ds[0].String(), "hunter2") {
			t.Errorf("%s\nwant %q on line %d: %v", c.file, c.text, c.line, ds)
		}
	}
	for _, file := range []string{"fence: disable", "nodes: [a, b]", "timers: {deadtime: 1}", "timers: {keepalive: 20}", "timers: {initdead: 5}", "ha.cf: [weight a 50]", twoNodes + "authkey: env://KEY"} {
		if ds := membershipFile(t, file).CheckMembership(); len(ds) > 0 {
			t.Errorf("%s: %v", file, ds)
		}
	}
}

// runningPair is two members with one ha.cf.
func runningPair(text string) Running {
	var hosts []adminapi.Host
	for i, name := range []string{"a", "b"} {
		h := *adminapi.ThisHost(name, text)
		h.Own = []string{"127.0.0.1", fmt.Sprint("10.0.0.", i+1), fmt.Sprint("10.1.0.", i+1), fmt.Sprint("fd00::", i+1)}
		h.Networks = map[netip.Prefix]string{netip.MustParsePrefix("10.1.0.0/24"): "eth2"}
		hosts = append(hosts, h)
	}
	r := Running{Lookup: func(host string) []string { return map[string][]string{"b-hb": {"10.0.0.2"}}[host] }, Resolve: netip.ParseAddr}.Alone(hosts[0])
	r.Hosts = hosts
	return r
}

// effective is what of an ha.cf the daemon goes by, without the order of lines.
func effective(c *hacf.Config) []string {
	out := []string{c.Digest(), adminapi.TimersOf(c).String(), c.Watchdog, c.CRM.String(), fmt.Sprint(c.Log.Logd(), c.Log.Brief, c.Log.File, c.Log.Facility, c.Log.Debug)}
	for _, m := range c.Media {
		m.Line = 0
		out = append(out, fmt.Sprint(m))
	}
	slices.Sort(out)
	return out
}

func TestExportGivesHACFBack(t *testing.T) {
	for _, links := range []string{
		"ucast eth1 10.0.0.1\nucast eth1 10.0.0.2\nlogfacility daemon\nenv logstyle=brief",
		"bcast eth0, eth1 # both\nlogfile /var/log/ha\nlogfacility daemon\ndeadtime 4\nping 10.9.0.1 10.9.0.2\nwatchdog /dev/watchdog",
		"mcast eth0 239.0.0.1 694 1 0\nbaud 57600\nserial /dev/ttyS0\nping_group up 10.9.0.1 10.9.0.2\ncluster x\nweight a 99",
		"ucast eth1 10.1.0.2\nucast eth0 10.0.0.1\nucast eth0 10.0.0.2\nucast eth1 10.1.0.1\nkeepalive 250ms\ncrm respawn",
		"bcast eth2\nudpport 700\nucast eth0 10.0.0.1\nucast eth0 10.0.0.2\nudpport 701\nucast eth1 10.1.0.1\nucast eth1 10.1.0.2",
		"ucast6 eth0 fd00::1\nucast6 eth0 fd00::2\nucast6 eth0 fd00::9\narbiter w",
		"ucast eth0 10.0.0.1\nucast eth0 b-hb\nucast eth0 10.0.0.8\nucast eth0 10.0.0.9\narbiter w x",
	} {
		text := "node b A\ncrm yes\n" + links
		r := runningPair(text + "\nstonith_host * apc 10.0.0.5 admin hunter2")
		out, err := Export(t.Context(), cib.Empty(""), new(agentmeta.Catalog), r.Membership())
		if err != nil {
			t.Fatal(err)
		}
		f := membershipFile(t, string(out.Text))
		again := f.Membership().HACF(leftOpen)
		if want, got := effective(meaning(text)), effective(meaning(again...)); !reflect.DeepEqual(want, got) || strings.Contains(string(out.Text), "hunter2") {
			t.Errorf("%s\nis exported as\n%s\nwant %q\n got %q", text, out.Text, want, got)
		}
		if ds, diff := f.CheckMembership(), difference(f, r); len(ds) > 0 || diff != "" {
			t.Errorf("%s\nis exported as\n%s\n%v %s", text, out.Text, ds, diff)
		}
	}
}

// difference returns what applying a file would print.
func difference(f *File, r Running) string {
	wanted, ds := f.Membership().Wanted(f.Name, r)
	if err := diag.Refusal(ds); err != nil {
		return err.Error()
	}
	var out []string
	_, lines := r.Unmet(wanted)
	for _, l := range lines {
		out = append(out, l.Sign+" "+l.Text)
	}
	return strings.Join(out, "; ")
}

func TestMembershipDifferences(t *testing.T) {
	r := runningPair("node a b\ncrm on\nlogfacility daemon\nenv logstyle=brief\nucast eth1 10.0.0.1\nucast eth1 10.0.0.2\nucast eth1 10.0.0.9\nping 10.9.0.1")
	check := func(file, want string) {
		t.Helper()
		got := difference(membershipFile(t, file), r)
		if text, refusal := strings.CutPrefix(want, "!"); refusal && !strings.Contains(got, text) || !refusal && got != want {
			t.Errorf("%s\nwant %s\n got %s", file, want, got)
		}
	}
	for file, want := range map[string]string{
		"nodes: [B, a]": "",
		"nodes: {a: 10.0.0.1, b: b-hb}\ninterface: eth1\nha.cf: ping 10.9.0.1": "",
		"nodes: [a, b, c=10.0.0.3]":             "+ nodes: c; + ha.cf: ucast eth1 10.0.0.3",
		"nodes: [a]":                            "- nodes: b",
		"arbiter: w=10.0.0.9":                   "+ arbiter: w",
		"nodes: [a]\narbiter: b":                "!between node and arbiter",
		"nodes: {a: 10.0.0.2, b: 10.0.0.1}":     "!10.0.0.2 is an address of b",
		"nodes: {a: 10.0.0.1, b: 10.0.0.7}":     "!b does not have the address 10.0.0.7",
		"nodes: {a: 10.0.0.1, b: 10.1.0.2}":     "- ha.cf: ucast eth1 10.0.0.2; + ha.cf: ucast eth2 10.1.0.2 (on a)",
		"nodes: {a: 10.1.0.1}\ninterface: eth9": "!reaches 10.1.0.1 on eth2",
		"timers: {deadtime: 30, keepalive: 2}":  "~ timers: keepalive: 1 -> 2",
		"ha.cf: [metrics :9664]":                "- ha.cf: ping 10.9.0.1; + ha.cf: metrics :9664",
		"ha.cf: [ping 10.9.0.1, weight a 99]":   "~ nodes: a: 100 -> 99 votes",
		"ha.cf: [ping 10.9.0.1, cluster x]":     "!which cannot change",
		"ha.cf: [ping 10.9.0.1, bcast e]":       "- ha.cf: ucast eth1 10.0.0.1; - ha.cf: ucast eth1 10.0.0.2; + ha.cf: bcast e",
		"ha.cf: [ping 10.9.0.1, udpport 9]":     "- ha.cf: ucast eth1 10.0.0.1; - ha.cf: ucast eth1 10.0.0.2; + ha.cf: ucast eth1 10.0.0.2 on port 9 (on a); + ha.cf: ucast eth1 10.0.0.1 on port 9 (on b)",
	} {
		check(file, want)
	}
	r.LinesApplied = true
	check("nodes: [a, b]", "- ha.cf: ping 10.9.0.1")
	check("timers: {deadtime: 30}", "")
	r.LinesApplied, r.TimersApplied = false, []string{"deadtime"}
	check("nodes: [a, b]", "~ timers: deadtime: 30 -> 10")
	check("nodes: [a, b]\ntimers: {keepalive: 1}", "~ timers: deadtime: 30 -> 10")
	check("nodes: [a, b]\ntimers: {deadtime: 30}", "")
	check("timers: {keepalive: 1}", "")
	r.Hosts = r.Hosts[:1] // b is down, and keeps the links that it has
	check("ha.cf: [ping 10.9.0.1, bcast e]", "+ ha.cf: bcast e")
}

func TestReplacedAddress(t *testing.T) {
	const start, old, now, removed = "node a b\nucast eth1 10.0.0.1\n", "ucast eth1 10.0.0.7\n", "ucast eth1 10.0.0.2\n", "ucast eth1 10.0.0.9\n"
	const former = "nodes: {a: 10.0.0.1, b: 10.0.0.7}"
	for _, c := range []struct{ lines, remembered, file, want string }{
		{old, "", twoNodes, "- ha.cf: ucast eth1 10.0.0.7; + ha.cf: ucast eth1 10.0.0.2 (on a)"},
		{old + removed, "", twoNodes, "+ ha.cf: ucast eth1 10.0.0.2 (on a)"},
		{now + removed, "", twoNodes, ""},
		{old + now + removed, "10.0.0.7", twoNodes, "- ha.cf: ucast eth1 10.0.0.7"},
		{old, "", former, ""}, // b is behind NAT
	} {
		r := runningPair(start + c.lines)
		r.Replaced = strings.Fields(c.remembered)
		if got := difference(membershipFile(t, c.file), r); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
	for _, lines := range []string{old + now, "ucast eth2 10.1.0.7\n"} {
		file := "nodes: {a: 10.0.0.1, b: " + strings.Fields(lines)[2] + "}"
		if got := difference(membershipFile(t, file), runningPair(start+lines)); !strings.Contains(got, "b does not have the address") {
			t.Errorf("%q: %s", lines, got)
		}
	}
	r := runningPair(start + old)
	r.Hosts = r.Hosts[:1]
	if c, _ := membershipFile(t, twoNodes).Membership().Wanted("c.yaml", r); len(c.Links.Drop) > 0 || !slices.Equal(c.Links.Replaced, []string{"10.0.0.7"}) {
		t.Errorf("while b is down: %+v", c.Links)
	}
}

// FuzzMembership: what passes the check gives an ha.cf with these nodes and timers, and one line for each line.
func FuzzMembership(f *testing.F) {
	f.Add(twoNodes + "arbiter: w=10.0.0.9\ninterface: eth1\ntimers: {deadtime: 3}\nha.cf: [ping 10.9.0.1]")
	f.Fuzz(func(t *testing.T, text string) {
		file, err := Parse("c.yaml", []byte(text))
		if err != nil || len(file.CheckMembership()) > 0 {
			return
		}
		m := file.Membership()
		lines := m.HACF(leftOpen)
		conf := meaning(lines...)
		if len(conf.Nodes) != len(m.Nodes) || len(m.GivenTimers().Unlike(adminapi.TimersOf(conf))) > 0 || strings.Contains(strings.Join(lines, ""), "\n") {
			t.Errorf("%q gives %q", text, lines)
		}
	})
}

func TestNewClusterHasQuickAddressesUnlessItsTimersAreGiven(t *testing.T) {
	for timers, want := range map[string]time.Duration{
		"{}": 1250 * time.Millisecond, "{initdead: 30}": 1250 * time.Millisecond, "{deadtime: 30}": 0, "{keepalive: 2}": 0, "{deadtime: 30, address_deadtime: 3}": 3 * time.Second,
	} {
		if got := membershipFile(t, twoNodes+"timers: "+timers).Membership().firstTimers()["address_deadtime"]; got != want {
			t.Errorf("%s: address_deadtime %v, want %v", timers, got, want)
		}
	}
}
