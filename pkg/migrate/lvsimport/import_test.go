package lvsimport

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/lvs/ldirectord"
)

func mustApply(t *testing.T, p *Plan, err error) {
	t.Helper()
	var root *cib.Element
	if err == nil {
		root, err = p.Apply(cib.Empty(""))
	}
	if err == nil {
		_, err = cib.ApplyOp(cib.Empty(""), cib.Op{Verb: cib.VerbReplace, Scope: "configuration", XML: root.First("configuration")})
	}
	if err != nil {
		t.Fatal(err)
	}
}

func fromText(text string) (*Plan, error) {
	r := newReader("high")
	r.glob = func(string) ([]string, error) { return nil, nil }
	return convert(r, "k.conf", text, Host{Node: "n1"})
}

func TestKeepalived(t *testing.T) {
	p, err := Keepalived("testdata/keepalived.conf", Host{Node: "n1", ConfigID: "n1", Own: true})
	mustApply(t, p, err)
	s := p.Services[0]
	got := slices.Concat(p.Groups[0].Describe(), s.Reals, []string{p.Sync, s.Get("address"), s.Get("fallback"), s.Get("interval"), s.Get("floating")})
	for _, n := range p.Notes {
		got = append(got, fmt.Sprint(n.Line, " ", n.Keyword))
	}
	want := []string{
		"address 192.0.2.10/24 nic=eth0", "address 10.0.0.254/32 nic=eth1", "route destination 10.1.0.0/16 gateway 10.0.0.11",
		"route destination 10.2.0.0/16 gateway 10.0.0.11 metric 5",
		"never runs where interface eth2 fails", `never runs where script "test '!' -e /run/maintenance" fails`, "prefers n1",
		"is served without quorum: its node keeps it, and the last node takes it when nobody answers for it; let it guard no data",
		`10.0.0.11:80 weight=2 check='http:/health status=200-299 expect="\A(?![\s\S]*?(?:out of order))" timeout=5s' check="tcp timeout=3s"`,
		"10.0.0.12:80 check=none", "eth2", "192.0.2.10:80", "10.0.0.99:8080 method=nat", "1s", "yes",
		"13 notify_master", "18 @^n1", "20 authentication", "21 auth_pass", "23 192.0.2.10/24", "33 10.1.0.0/16", "33 10.1.0.0/16", "34 10.2.0.0/16", "34 10.2.0.0/16", "37 virtual_server", "40 lb_kind", "51 TCP_CHECK", "54 wieght",
	}
	if diff := cmp.Diff(want, got); diff != "" || strings.Contains(fmt.Sprint(p.Notes), "hunter2") {
		t.Error(diff, p.Notes)
	}
}

func TestKeepalivedSurprisesAreNoted(t *testing.T) {
	for _, c := range []struct{ body, protocol, note string }{
		{"protocol TCP\nreal_server 10.0.0.1 53", "tcp", ""},
		{"real_server 10.0.0.1 53", "udp", "so UDP is used"},
		{"real_server 10.0.0.1 53 {\nTCP_CHECK\n}", "tcp", "TCP is assumed"},
	} {
		p, err := fromText("vrrp_instance a {\nvirtual_ipaddress {\n192.0.2.1\n2001:db8::1\n}\n}\nvirtual_server 192.0.2.1 53 {\n" + c.body + "\n}")
		mustApply(t, p, err)
		notes := fmt.Sprint(p.Notes)
		if got := p.Services[0].Get("protocol"); got != c.protocol || !strings.Contains(notes, c.note) || strings.Contains(notes, "protocol") != (c.note != "") {
			t.Errorf("%q: %s, %s", c.body, got, notes)
		}
		if !strings.Contains(notes, "k.conf:4: 2001:db8::1: it is imported, whereas") {
			t.Error(notes)
		}
	}
}

func TestKeepalivedSyntaxErrors(t *testing.T) {
	for text, want := range map[string]string{
		"\na {\n": "k.conf:2: the block of a", "a {\n}\n}": "k.conf:3: this }", `a "b`: "k.conf:1: a quote", "$A=x$A\nb $A": "k.conf:2: the line is too long",
	} {
		if _, err := fromText(text); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

func TestKeepalivedIncludes(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{"main": "\ufeffvrrp_instance a {\r\ninclude *.inc\r\n}", "x.inc": "virtual_ipaddress { 192.0.2.1 }\nodd", "loop": "include loop"} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	p, err := Keepalived("main", Host{})
	if mustApply(t, p, err); !strings.HasPrefix(fmt.Sprint(p.Notes), "[x.inc:2: odd") {
		t.Error(p.Notes)
	}
	if _, err := Keepalived("loop", Host{}); err == nil {
		t.Error("a file may include itself")
	}
}

// Every sample gives a valid CIB, and no line of it is dropped silently: one that has no
// note makes a difference when its values are changed.
func TestKeepalivedSamples(t *testing.T) {
	files, _ := filepath.Glob("/usr/share/doc/keepalived/samples/keepalived.conf.*")
	if len(files) == 0 {
		t.Skip("SKIPPED: the samples of Debian's keepalived are not installed")
	}
	describe := func(p *Plan) string {
		root, _ := p.Apply(cib.Empty(""))
		return fmt.Sprint(root, p.Sync, p.Mail, p.Notes)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			text, _ := readText(file)
			p, err := fromText(text)
			mustApply(t, p, err)
			lines, before := strings.Split(text, "\n"), describe(p)
			for i, line := range lines {
				words := strings.Fields(withoutComment(line))
				noted := slices.IndexFunc(p.Notes, func(n Note) bool { return n.Line == i+1 })
				if noted >= 0 && p.Notes[noted].Fate == Dropped && slices.Contains([]string{"virtual_server", "real_server", "vrrp_instance"}, words[0]) {
					t.Error(p.Notes[noted])
				}
				if noted >= 0 || len(words) == 0 || strings.ContainsAny(line, "{}") {
					continue
				}
				words[len(words)-1] = "7" + words[len(words)-1]
				changed := slices.Replace(slices.Clone(lines), i, i+1, strings.Join(words, " "))
				if q, err := fromText(strings.Join(changed, "\n")); err == nil && describe(q) == before {
					t.Errorf("line %d has neither an effect nor a note: %s", i+1, line)
				}
			}
		})
	}
}

// An imported service gives the director the same table and checks as the file does.
func TestLdirectord(t *testing.T) {
	const file = "testdata/ldirectord.cf"
	p, err := Ldirectord(file, nil, cib.Empty(""))
	mustApply(t, p, err)
	cfg, _, _ := ldirectord.Load(t.Context(), file)
	describe := func(v ldirectord.Virtual) string {
		text := fmt.Sprintln(v.Service, v.Interval, v.Failures, v.Quiescent)
		if v.Fallback != nil {
			v.Reals = append(v.Reals, *v.Fallback)
		}
		for _, r := range v.Reals {
			text += fmt.Sprintln(r.Destination, r.Check)
		}
		return text
	}
	for i, want := range cfg.Virtuals {
		got, _ := p.Services[i].Compile()
		if diff := cmp.Diff(describe(want), describe(got)); diff != "" {
			t.Error(diff)
		}
	}
	if n := p.Notes[0]; n.Line != 3 || n.Fate != Dropped || p.Services[0].Name != "my-shop" || p.Services[0].Get("floating") != "no" {
		t.Error(p.Notes, p.Services[0])
	}
}

func FuzzKeepalived(f *testing.F) {
	text, _ := readText("testdata/keepalived.conf")
	f.Add(text)
	f.Fuzz(func(t *testing.T, text string) {
		if p, err := fromText(text); err == nil {
			if err := p.Validate(); err != nil {
				t.Error(err)
			}
		}
	})
}
