package h2c

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sort"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/config/haresources"
	"github.com/quorate/quorate/pkg/test/seedrow"
)

// oracleDir holds inputs and what Heartbeat 2.0.7's converter made of them.
var oracleDir = filepath.Join("..", "..", "..", "..", "shared", "reference", "h2c-oracle")

// recorded is the machine on which the outputs were recorded.
func recorded(d Dialect) Options {
	in := func(names string) func(string) bool {
		return func(n string) bool { return strings.Contains(" "+names+" ", " "+n+" ") }
	}
	return Options{
		Dialect:         d,
		HeartbeatScript: in("drbddisk SendArp LVSSyncDaemonSwap ldirectord"),
		LSBScript:       in("httpd smb mysql nfs slapd"),
		StonithParams:   StonithParams,
		File:            "haresources", HACF: "ha.cf",
	}
}

func convertCase(t *testing.T, n int, o Options) (*cib.Element, []diag.Diagnostic) {
	t.Helper()
	base := filepath.Join(oracleDir, fmt.Sprintf("case-%d", n))
	text, err := os.ReadFile(base + ".haresources")
	if err != nil {
		t.Skipf("SKIPPED: the recorded outputs are not here: %v", err)
	}
	conf, err := os.ReadFile(base + ".ha.cf")
	if err != nil {
		t.Fatal(err)
	}
	// These files have nodes only; that they would not start is no matter here.
	c, _, _ := hacf.Parse(bytes.NewReader(conf), "ha.cf")
	o.Nodes, o.Stonith, o.Failback = len(c.Nodes), c.Stonith, c.AutoFailback
	entries, ds, err := haresources.ParseLoose(bytes.NewReader(text), "haresources")
	if err != nil {
		t.Fatal(err)
	}
	root, more := Convert(entries, o)
	return root, append(ds, more...)
}

// flat lists every element with its place and its attributes, sorted.
func flat(root *cib.Element) []string {
	var out []string
	var walk func(e *cib.Element, path string)
	walk = func(e *cib.Element, path string) {
		path += "/" + e.Name
		if e.ID() != "" {
			path += "[" + e.ID() + "]"
		}
		var attrs []string
		for _, a := range e.Attrs {
			attrs = append(attrs, a.Name+"="+a.Value)
		}
		sort.Strings(attrs)
		out = append(out, path+" "+strings.Join(attrs, " "))
		for _, c := range e.Children {
			walk(c, path)
		}
	}
	walk(root, "")
	sort.Strings(out)
	return out
}

// short keeps the last step of a path, so that exceptions are readable.
func short(s string) string {
	path, attrs, _ := strings.Cut(s, " ")
	return path[strings.LastIndex(path, "/")+1:] + " " + attrs
}

func difference(a, b []string) []string {
	in := make(map[string]int)
	for _, s := range b {
		in[s]++
	}
	var out []string
	for _, s := range a {
		if in[s] == 0 {
			out = append(out, short(s))
			continue
		}
		in[s]--
	}
	return out
}

// exceptions are the recorded outputs' known defects: what we leave out of
// them, and what stands there instead.
var exceptions = map[int]struct {
	reason    string
	out, with []string
}{
	12: {"a mask written with dots was taken for a broadcast address, and the interface behind it was lost",
		[]string{"nvpair[IPaddr_10_0_0_1_attr_3] id=IPaddr_10_0_0_1_attr_3 name=broadcast value=255.255.255.0"},
		[]string{"nvpair[IPaddr_10_0_0_1_attr_1] id=IPaddr_10_0_0_1_attr_1 name=netmask value=24",
			"nvpair[IPaddr_10_0_0_1_attr_2] id=IPaddr_10_0_0_1_attr_2 name=nic value=eth0"}},
	14: {"the words of a remark became resources", func() (out []string) {
		for i, w := range []string{"#", "here", "trailing", "words"} {
			id := w + []string{"_3", "_6", "_4", "_5"}[i]
			out = append(out,
				fmt.Sprintf("primitive[%s] class=UNKNOWN id=%s provider=heartbeat type=%s", id, id, w), "operations ",
				fmt.Sprintf("op[%s_mon] id=%s_mon interval=120s name=monitor timeout=60s", id, id))
		}
		return out
	}(), nil},
}

// TestOracle compares every element and attribute with the recorded output of
// Heartbeat 2.0.7.
func TestOracle(t *testing.T) {
	seedrow.Shows(t, "003-023")
	for n := 1; n <= 14; n++ {
		t.Run(fmt.Sprintf("case-%d", n), func(t *testing.T) {
			got, ds := convertCase(t, n, recorded(Heartbeat))
			data, err := os.ReadFile(filepath.Join(oracleDir, fmt.Sprintf("case-%d.cib.xml", n)))
			if err != nil {
				t.Fatal(err)
			}
			want, err := cib.Parse(data, "recorded")
			if err != nil {
				t.Fatal(err)
			}
			missing, extra := difference(flat(want), flat(got)), difference(flat(got), flat(want))
			x := exceptions[n]
			sort.Strings(missing)
			sort.Strings(x.out)
			if strings.Join(missing, "\n") != strings.Join(x.out, "\n") || strings.Join(extra, "\n") != strings.Join(x.with, "\n") {
				t.Errorf("missing:\n%s\nextra:\n%s", strings.Join(missing, "\n"), strings.Join(extra, "\n"))
			}
			if x.reason != "" {
				t.Logf("excepted: %s", x.reason)
			}
			if old, err := os.ReadFile(filepath.Join(oracleDir, fmt.Sprintf("case-%d.v207.stderr", n))); err == nil && n != 14 {
				first, _, _ := strings.Cut(string(old), ".")
				first = strings.TrimSpace(first)
				found := false
				for _, d := range ds {
					found = found || strings.HasPrefix(d.Text, first)
				}
				if !found {
					t.Errorf("the old tool said %q; we said %v", first, ds)
				}
			}
		})
	}
}

// TestOrder sees that resources and constraints keep their order, which
// matters to the members of a group.
func TestOrder(t *testing.T) {
	root, _ := convertCase(t, 4, recorded(Heartbeat))
	var ids []string
	for _, p := range root.Path("configuration", "resources", "group").All("primitive") {
		ids = append(ids, p.ID())
	}
	if got := strings.Join(ids, " "); got != "IPaddr_192_168_21_107 drbddisk_2 Filesystem_3 nfs_4" {
		t.Errorf("members %s", got)
	}
}

// TestCurrentIsValid lets the validator of an installed Pacemaker judge
// today's form of all cases.
func TestCurrentIsValid(t *testing.T) {
	verify, err := exec.LookPath("crm_verify")
	if err != nil {
		t.Skipf("SKIPPED: crm_verify (package pacemaker-cli-utils) is not here: %v", err)
	}
	for n := 1; n <= 14; n++ {
		root, _ := convertCase(t, n, recorded(Current))
		path := filepath.Join(t.TempDir(), "cib.xml")
		if err := os.WriteFile(path, cib.Print(root), 0o644); err != nil {
			t.Fatal(err)
		}
		out, err := exec.Command(verify, "-V", "--xml-file", path).CombinedOutput()
		if err != nil || len(out) > 0 {
			t.Errorf("case %d: %v\n%s\n%s", n, err, out, cib.Print(root))
		}
	}
}

// TestCurrentLoads sees that our own program takes today's form of all cases
// as it is, without a complaint.
func TestCurrentLoads(t *testing.T) {
	for n := 1; n <= 14; n++ {
		root, _ := convertCase(t, n, recorded(Current))
		again, err := cib.Parse(cib.Print(root), "printed")
		if err != nil || !cib.Equal(root, again) {
			t.Errorf("case %d: %v", n, err)
			continue
		}
		if ps := cib.Check(again); len(ps) > 0 {
			t.Errorf("case %d: %v", n, ps)
		}
		if up, report, err := cib.Upgrade(again); err != nil || len(report) > 0 || up != again {
			t.Errorf("case %d is taken for the old dialect: %v, %v", n, report, err)
		}
	}
}

// TestHeartbeatUpgrades sees that our own program loads the old form of all
// cases.
func TestHeartbeatUpgrades(t *testing.T) {
	for n := 1; n <= 14; n++ {
		root, _ := convertCase(t, n, recorded(Heartbeat))
		up, _, err := cib.Upgrade(root)
		if err != nil || up.Get("validate-with") != Schema {
			t.Errorf("case %d: %v", n, err)
			continue
		}
		for _, p := range cib.Check(up) {
			// A resource that no agent was found for stays without one.
			if !strings.Contains(p.Sentence, "UNKNOWN") {
				t.Errorf("case %d: %v", n, p)
			}
		}
	}
}
