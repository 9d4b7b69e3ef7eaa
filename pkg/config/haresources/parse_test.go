package haresources

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/test/seedrow"
)

func parse(t *testing.T, text string) []Group {
	t.Helper()
	g, _, err := Parse(strings.NewReader(text), "haresources")
	if err != nil {
		t.Fatalf("refused: %v", err)
	}
	return g
}

func TestParse(t *testing.T) {
	seedrow.Shows(t, "004-024", "004-026")
	got := parse(t, "# remark\r\n\n  Alice\t10.0.0.1/24/eth0:1  Filesystem::/dev/drbd1::/data::ext4 \\ # joined\n   nfs # remark\nbob 10.0.0.2\n")
	if len(got) != 2 || got[0].Node != "alice" || got[0].Line != 3 || got[1].Line != 5 || got[0].Key() != "10.0.0.1/24/eth0:1" {
		t.Fatalf("%+v", got)
	}
	want := [][]string{{"IPaddr", "10.0.0.1/24/eth0:1"}, {"Filesystem", "/dev/drbd1", "/data", "ext4"}, {"nfs"}}
	for i, r := range got[0].Resources {
		if !reflect.DeepEqual(r.Command(), want[i]) {
			t.Errorf("command %v, want %v", r.Command(), want[i])
		}
	}
}

func TestRefused(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"alice", "h:1: error: Node [alice] has no resources on this line"},
		{"\n10.0.0.1/24 alice", "h:2: error: Bad nodename in h [10.0.0.1/24]"},
		{"a ../../bin/sh", "Invalid resource [../../bin/sh]: [../../bin/sh] is not the name of a script"},
		{"a 10.0.0.300", "Invalid resource [10.0.0.300]: [10.0.0.300] is not an IPv4 address"},
		{"a IPaddr", "Invalid resource [IPaddr]: it has no address"},
		{"a IPaddr::10.0.0.1/33", "[33] is not the length of a mask"},
		{"a 10.0.0.1 x\nb 10.0.0.1 y", "h:2: error: Resource [10.0.0.1] is the first of line 1 already"},
		{"a ::x", "Invalid resource [::x]"},
	} {
		if _, _, err := Parse(strings.NewReader(c.text), "h"); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: %v, want %s", c.text, err, c.want)
		}
	}
	_, _, err := Parse(strings.NewReader("a\nb\nc x\n"), "h")
	if err == nil || strings.Count(err.Error(), "\n") != 1 {
		t.Errorf("not all errors in one pass: %v", err)
	}
}

func TestIPSpec(t *testing.T) {
	seedrow.Shows(t, "002-067")
	for in, want := range map[string]IPSpec{
		"10.0.0.1":                                 {Bits: -1},
		"10.0.0.1/24":                              {Bits: 24},
		"10.0.0.1/24/eth0":                         {Bits: 24, Iface: "eth0"},
		"10.0.0.1/24/eth0:3/10.0.0.255":            {Bits: 24, Iface: "eth0:3", Broadcast: "10.0.0.255"},
		"10.0.0.1/24/10.0.0.255":                   {Bits: 24, Broadcast: "10.0.0.255"},
		"10.0.0.1/255.255.255.0/eth0":              {Bits: 24, Iface: "eth0"},
		"10.0.0.1/eth0":                            {Bits: -1, Iface: "eth0"},
		"10.0.0.1/255.255.255.240/bond0.7/1.2.3.4": {Bits: 28, Iface: "bond0.7", Broadcast: "1.2.3.4"},
	} {
		got, err := ParseIPSpec(in)
		want.Address = got.Address
		if err != nil || got != want || got.Address.String() != "10.0.0.1" {
			t.Errorf("%s: %+v, %v; want %+v", in, got, err, want)
		}
	}
	for _, in := range []string{"", "x", "::1", "10.0.0.1/", "10.0.0.1/33", "10.0.0.1/24/eth0/eth1", "10.0.0.1/24/25", "10.0.0.1/24/1.2.3.999"} {
		if got, err := ParseIPSpec(in); err == nil {
			t.Errorf("%q was accepted: %+v", in, got)
		}
	}
}

func TestSample(t *testing.T) {
	f, err := os.Open("../../../" + Sample)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	g, ds, err := Parse(f, Sample)
	if err != nil || len(ds) != 0 || len(g) != 1 {
		t.Errorf("%v, %v, %v", g, ds, err)
	}
}

// TestSeeds reads the lines of the published articles. That of the last one
// was broken inside the node's name by its page: by the rules the two halves
// are a lone name and a line of an unknown node, so the first is an error.
func TestSeeds(t *testing.T) {
	seedrow.Shows(t, "002-067", "002-069")
	for _, c := range []struct {
		file    string
		line    int
		node    string
		scripts string
	}{
		{"000_38772ed112d6d8e8.txt", 76, "slave6", "IPaddr slapd"},
		{"001_3553bd9d2e3fcb2e.txt", 85, "wuyfcentos1.localdomain", "IPaddr httpd"},
		{"002_ac3856f4faba6fe5.txt", 579, "primary.mydomain.com", "IPaddr httpd smb"},
		{"002_ac3856f4faba6fe5.txt", 585, "primary.mydomain.com", "IPaddr drbddisk Filesystem nfs"},
		{"003_6e572dc9cfb0c729.txt", 144, "litsha21", "IPaddr"},
		{"004_88771bb465850c8b.txt", 85, "ssme_probe3", "IPaddr mysql"},
	} {
		raw, err := os.ReadFile(filepath.Join("..", "..", "..", "..", "shared", "seeds", c.file))
		if err != nil {
			t.Skipf("SKIPPED: the published articles are not here: %v", err)
		}
		lines := strings.Split(string(raw), "\n")
		g := parse(t, lines[c.line-1])
		var scripts []string
		for _, r := range g[0].Resources {
			scripts = append(scripts, r.Script)
		}
		if g[0].Node != c.node || strings.Join(scripts, " ") != c.scripts {
			t.Errorf("%s:%d: %+v", c.file, c.line, g)
		}
		if strings.HasPrefix(c.file, "004") {
			_, _, err := Parse(strings.NewReader(lines[c.line-2]+"\n"+lines[c.line-1]), "h")
			if err == nil || !strings.Contains(err.Error(), "h:1: error: Node [al] has no resources on this line (a line is a node and its resources; one broken in two must be joined") {
				t.Errorf("the broken line: %v", err)
			}
		}
	}
}

func TestLinesThatEndInCarriageReturns(t *testing.T) {
	if g := parse(t, "# shop\rn1 10.0.0.1 \\\r web\rn2 10.0.0.2\r"); len(g) != 2 || len(g[0].Resources) != 2 || g[1].Line != 4 {
		t.Errorf("%+v", g)
	}
}

func TestAddressWithSeveralArguments(t *testing.T) {
	_, ds, err := Parse(strings.NewReader("n1 IPaddr::10.0.0.1::24::eth0 IPv6addr::fd77::1/64\n"), "h")
	if err != nil || len(ds) != 1 || !strings.Contains(ds[0].String(), "h:1: warning: IPaddr takes one argument: [24::eth0] is ignored") {
		t.Errorf("%v, %v", ds, err)
	}
}

// FuzzParse looks for panics, and for accepted files that break the rules: a
// group has a node, a resource, and a script that is a plain file name.
func FuzzParse(f *testing.F) {
	f.Add("a 10.0.0.1/24/eth0 b::c::d \\\n e\n#x\n")
	f.Add("a b #clone:c\n#rsc_order a start before b\n\\\n")
	f.Fuzz(func(t *testing.T, text string) {
		groups, _, err := Parse(strings.NewReader(text), "h")
		if err != nil {
			return
		}
		seen := make(map[string]bool)
		for _, g := range groups {
			if g.Node == "" || len(g.Resources) == 0 || seen[g.Key()] {
				t.Errorf("%+v", g)
			}
			seen[g.Key()] = true
			for _, r := range g.Resources {
				if r.Script == "" || strings.ContainsAny(r.Script, "/ \t") || strings.HasPrefix(r.Script, ".") {
					t.Errorf("script %q", r.Script)
				}
			}
		}
	})
}

func TestParseLoose(t *testing.T) {
	const text = "# remark\nAlice 10.0.0.1 #web_ip\nbob httpd smb # a remark\nalice\nalice Mon #clone:mon\n#rsc_order a start after b\n#rsc_order a b\n#rsc_colocation a b 7\nbob IPaddr::10.0.0.2/24::x \\\n z"
	got, ds, err := ParseLoose(strings.NewReader(text), "h")
	if err != nil {
		t.Fatal(err)
	}
	var lines []int
	for _, e := range got {
		lines = append(lines, e.Line)
	}
	if !reflect.DeepEqual(lines, []int{2, 3, 5, 6, 8, 9}) {
		t.Fatalf("entries on lines %v", lines)
	}
	if got[0].ID != "web_ip" || got[0].Clone || got[0].Group.Node != "alice" || got[0].Words != 3 {
		t.Errorf("%+v", got[0])
	}
	if len(got[1].Group.Resources) != 2 || got[1].ID != "" {
		t.Errorf("%+v", got[1])
	}
	if got[2].ID != "mon" || !got[2].Clone {
		t.Errorf("%+v", got[2])
	}
	if *got[3].Order != (Order{"a", "start", "after", "b"}) || *got[4].Colocation != (Colocation{"a", "b", "7"}) {
		t.Errorf("%+v %+v", got[3].Order, got[4].Colocation)
	}
	if r := got[5].Group.Resources; len(r) != 2 || !reflect.DeepEqual(r[0].Args, []string{"10.0.0.2/24"}) {
		t.Errorf("%+v", r)
	}
	var texts []string
	for _, d := range ds {
		texts = append(texts, d.String())
	}
	want := []string{"h:3: warning: [# a remark] is taken as a remark", "h:4: warning: can not parse this line:alice (a line is a node and its resources)", "h:7: warning: can not parse this line:#rsc_order a b (write: #rsc_order FROM ACTION before|after TO)"}
	if !reflect.DeepEqual(texts, want) {
		t.Errorf("remarks:\n%s\nwant:\n%s", strings.Join(texts, "\n"), strings.Join(want, "\n"))
	}
}

// FuzzParseLoose looks for panics and for entries that are nothing.
func FuzzParseLoose(f *testing.F) {
	f.Add("a 10.0.0.1/24/eth0 b::c::d \\\n e\n#x\n")
	f.Add("a b #clone:c\n#rsc_order a start before b\n\\\n")
	f.Fuzz(func(t *testing.T, text string) {
		es, _, err := ParseLoose(strings.NewReader(text), "h")
		if err != nil {
			return
		}
		for _, e := range es {
			if e.Order == nil && e.Colocation == nil && (e.Group == nil || len(e.Group.Resources) == 0) {
				t.Errorf("%+v", e)
			}
		}
	})
}

// An address that its agent would refuse is refused with the file.
func TestBadAddresses(t *testing.T) {
	for _, word := range []string{"IPaddr::10.77.0.105/eth0", "10.0.0.1/0", "10.0.0.1/10.0.0.255", "IPv6addr", "IPv6addr::10.0.0.1", "IPv6addr::fd77::1/eth0", "IPaddr2::fd77::1/129"} {
		if _, _, err := Parse(strings.NewReader("n1 10.0.0.9\nn1 "+word), "h"); err == nil || !strings.HasPrefix(err.Error(), "h:2: error: Invalid resource") {
			t.Errorf("%s: %v", word, err)
		}
	}
}

func TestResourceOnTwoLinesIsAWarning(t *testing.T) {
	groups, ds, err := Parse(strings.NewReader("a 10.0.0.1 web db::x MailTo::root hook hook\nb 10.0.0.2 web db::y MailTo::root\n"), "h")
	if err != nil || len(groups) != 2 || len(ds) != 1 || !strings.Contains(ds[0].String(), "h:2: warning: Resource [web] is on line 1 too") {
		t.Errorf("%d lines, %v, %v", len(groups), ds, err)
	}
}
