package doctor

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/finding"
)

func TestMounts(t *testing.T) {
	for fstab, want := range map[string]bool{
		"/dev/sdb /srv/my\\040data/ ext4 defaults 0 2\r\n": true,
		"/dev/sdb\t/srv/my\\040data\text4":                 true,
		"/dev/sdb /srv/my\\040data ext4 rw,noauto 0 0":     false,
		"#/dev/sdb /srv/my\\040data ext4 defaults":         false,
		"/dev/sdb /srv ext4 defaults":                      false,
	} {
		if mounts(fstab, "/srv/my data") != want {
			t.Errorf("%q: want %v", fstab, want)
		}
	}
}

// The files are judged without a daemon.
func TestInspectStoppedNode(t *testing.T) {
	for want, files := range map[string]map[string]string{
		"haresources:2: resource no-such-script: agent": {"ha.cf": "crm no", "haresources": "a 192.0.2.1\na 192.0.2.2 no-such-script\n"},
		"cib.xml:2: ": {"ha.cf": "crm yes", "crm/cib.xml": "<cib>\n</bic>"},
		"":            {"ha.cf": "crm yes", "crm/cib.xml": "<cib>\n</bic>", "cluster.db": ""},
	} {
		dir := t.TempDir()
		files["ha.cf"] += "\nnode a b\nserial /dev/null\n"
		files["authkeys"] = "auth 1\n1 aes-gcm 0123456789abcdef0123456789abcdef\n"
		for name, text := range files {
			path := filepath.Join(dir, name)
			if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
				t.Fatal(err)
			}
		}
		got := Inspect(t.Context(), Host{Name: "a", ConfigDir: dir, StateDir: dir}).Findings
		if len(got) != min(len(want), 1) || !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("want %q, got %v", want, got)
		}
	}
}

func FuzzSystemFiles(f *testing.F) {
	f.Add("/dev/sdb /srv ext4 defaults")
	f.Fuzz(func(t *testing.T, text string) {
		if mounts(text, "/srv") && !strings.Contains(text, "srv") {
			t.Error("a directory that is not named is mounted")
		}
	})
}

func TestMergeKnowsWhatTheDaemonHasReported(t *testing.T) {
	const mistake = "db: there is no parameter prot"
	list := finding.List{{Level: finding.Degraded, Code: "problem", Text: "on b: configuration: " + mistake + "o", Found: mistake + "o"}}
	found := finding.List{{Level: finding.Warning, Code: "config", Text: mistake + "o"}, {Level: finding.Warning, Code: "config", Text: mistake}}
	Merge(&list, []*Inspection{{Node: "a", Findings: found}, {Node: "b", Findings: found}})
	if len(list) != 2 || list[1].Text != mistake {
		t.Errorf("want the daemon's finding and the other mistake, once each: %+v", list)
	}
}
