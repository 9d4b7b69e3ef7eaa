package lvsimport

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/plan"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/lvs"
)

const firstVersion = `
vrrp_script plain { script "/bin/true" }
vrrp_script weighted {
script "/bin/echo"
weight -10
}
vrrp_instance a {
interface eth0
preempt_delay 30
virtual_ipaddress {
192.0.2.1/24
}
track_script {
plain
weighted
}
}
vrrp_instance b {
state MASTER
virtual_ipaddress {
192.0.2.2/24
}
}
virtual_server 192.0.2.1 80 {
protocol TCP
real_server 10.0.0.1 80
real_server 10.0.0.2 80
}
virtual_server 192.0.2.1 25 {
protocol TCP
real_server 10.0.0.1 25
}
`

// importInto imports a text, which must then change nothing when it is imported again.
func importInto(t *testing.T, root *cib.Element, text string) *cib.Element {
	t.Helper()
	p, err := fromText(text)
	if err == nil {
		root, err = p.Apply(root)
	}
	if err == nil {
		_, err = cib.ApplyOp(cib.Empty(""), cib.Op{Verb: cib.VerbReplace, Scope: "configuration", XML: root.First("configuration")})
	}
	if err != nil {
		t.Fatal(err)
	}
	if again, err := p.Apply(root); err != nil {
		t.Fatal(err)
	} else if again != root {
		t.Fatalf("the second import makes\n%s of\n%s: %.300v", ids(again), ids(root), plan.Diff(root, again))
	}
	return root
}

func ids(root *cib.Element) string {
	var list []string
	for _, e := range edit.Resources(root) {
		if e.Name == "primitive" {
			list = append(list, e.ID())
		}
	}
	for _, s := range lvs.Stored(root).Services {
		list = append(list, s.Get("address"))
	}
	return strings.Join(list, " ")
}

func TestImportAgain(t *testing.T) {
	first := importInto(t, cib.Empty(""), firstVersion)
	setup := lvs.Stored(first)
	server, _ := lvs.ParseHost("10.0.0.2")
	setup.Services[0].EditReals(server, func(r *lvs.Real) bool { r.Drained = true; return true })
	first, err := lvs.Write(first, setup)
	if err == nil {
		first, err = set(first, "b", edit.Definition{Meta: []edit.Pair{{Name: "target-role", Value: "Stopped"}}, Apart: []string{"a"}})
	}
	if err != nil {
		t.Fatal(err)
	}
	if same := importInto(t, first, firstVersion); same != first {
		t.Errorf("state or a constraint is lost: %v", plan.Diff(first, same))
	}
	for _, c := range [][3]string{
		{"192.0.2.1/24", "192.0.2.9/24\n192.0.2.1/24", "a-ip1 a-ip2 track-weighted check-shell a-failback b-ip1 lvs-director 192.0.2.1:80 192.0.2.1:25"},
		{"instance b", "instance c", ids(first)},
		{"192.0.2.2/24", "192.0.2.3/24", "a-ip1 track-weighted check-shell a-failback b-ip2 lvs-director 192.0.2.1:80 192.0.2.1:25"},
		{"192.0.2.2/24", "", "a-ip1 track-weighted check-shell a-failback lvs-director 192.0.2.1:80 192.0.2.1:25"},
		{"plain\nweighted\n", "", "a-ip1 a-failback b-ip1 lvs-director 192.0.2.1:80 192.0.2.1:25"},
		{"192.0.2.1 25", "192.0.2.1 587", "a-ip1 track-weighted check-shell a-failback b-ip1 lvs-director 192.0.2.1:80 192.0.2.1:587"},
	} {
		root := importInto(t, first, strings.Replace(firstVersion, c[0], c[1], 1))
		if kept, _ := edit.Find(root, "a-ip1"); ids(root) != c[2] || edit.Value(kept, "instance_attributes", "ip") != "192.0.2.1" {
			t.Errorf("%q in place of %q gives\n%s, want\n%s", c[1], c[0], ids(root), c[2])
		}
	}
	if got := ids(importInto(t, first, "vrrp_instance other {\nvirtual_ipaddress {\n192.0.2.7\n}\n}")); strings.Replace(got, " other-ip1", "", 1) != ids(first) {
		t.Errorf("another file gives %s", got)
	}
}

func TestNotifyDown(t *testing.T) {
	for _, c := range []struct {
		script, more string
		fate         Fate
	}{
		{`"/usr/bin/pkill keepalived"`, "real_server 10.0.0.2 3306", Unsafe},
		{"/etc/keepalived/down.sh", "", Unsafe},
		{"/etc/keepalived/down.sh", "real_server 10.0.0.2 3306", Dropped},
	} {
		p, err := fromText("virtual_server 192.0.2.1 3306 {\nreal_server 10.0.0.1 3306 {\nnotify_down " + c.script + "\n}\n" + c.more + "\n}")
		if mustApply(t, p, err); !slices.ContainsFunc(p.Notes, func(n Note) bool {
			return n.Line == 3 && n.Fate == c.fate && strings.Contains(n.Reason, "the address will not move")
		}) {
			t.Errorf("%v: %v", c, p.Notes)
		}
	}
}

func TestPredefinedParameters(t *testing.T) {
	const text = "$NIC=${_ENV IFACE}\nvrrp_instance a { # ${_ENV UNUSED}\ninterface $NIC\nnotify_master \"/bin/echo ${_HASH}1\"\nauthentication {\nauth_pass ${_ENV PASS}\n}\nvirtual_ipaddress {\n192.0.2.1\n}\n}"
	t.Setenv("PASS", "hunter2")
	if _, err := fromText(text); err == nil || !strings.Contains(err.Error(), "k.conf:3: IFACE is not set") {
		t.Error(err)
	}
	t.Setenv("IFACE", "eth7")
	p, err := fromText(text)
	mustApply(t, p, err)
	if got := fmt.Sprint(p.Groups[0].Describe(), p.Notes); !strings.Contains(got, "nic=eth7") || !strings.Contains(got, "#1") || strings.Contains(got, "hunter2") {
		t.Error(got)
	}
}
