package crm

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// TestFencingIsNotPretended sees that nothing claims to have fenced a node, and
// that the sentence tells why, with the code that belongs to it.
func TestFencingIsNotPretended(t *testing.T) {
	file := filepath.Join(t.TempDir(), "cib.xml")
	t.Setenv("CIB_file", file)
	t.Setenv("CIB_shadow", "")
	for device, want := range map[string]struct {
		code int
		text string
	}{
		"": {exitcode.NoSuchObject, "no fence device is configured that can reach n1"},
		`<primitive id="f" class="stonith" type="fence_dummy"><instance_attributes id="i"><nvpair id="h" name="pcmk_host_list" value="n2 n3"/></instance_attributes></primitive>`: {exitcode.NoSuchObject, "no fence device is configured that can reach n1"},
		`<primitive id="f" class="stonith" type="fence_dummy"><instance_attributes id="i"><nvpair id="h" name="pcmk_host_list" value="n1 n2"/></instance_attributes></primitive>`: {102, "the cluster daemon is not running"},
	} {
		doc := `<cib validate-with="pacemaker-3.7" admin_epoch="0" epoch="1" num_updates="0"><configuration><crm_config/><nodes><node id="1" uname="n1"/></nodes><resources>` + device + `</resources><constraints/></configuration><status/></cib>`
		if err := os.WriteFile(file, []byte(doc), 0o600); err != nil {
			t.Fatal(err)
		}
		for option, verb := range map[string]string{"-F": "--fence", "-U": "--unfence", "-B": "--reboot"} {
			var out, errs bytes.Buffer
			env := &cli.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &errs}
			code := cli.Run(env, NewStonithAdmin(env), []string{option, "n1"})
			if code != want.code || code == exitcode.NoSuchObject && !strings.Contains(errs.String(), verb+" n1 was not done: ") || !strings.Contains(errs.String(), want.text) {
				t.Errorf("%s n1 with %q: exit code %d, %q", option, device, code, errs.String())
			}
		}
	}
}

// TestListNamesWhoCanFence sees that the list holds what the configuration answers for
// certain, and that the rest is said beside it.
func TestListNamesWhoCanFence(t *testing.T) {
	file := filepath.Join(t.TempDir(), "cib.xml")
	t.Setenv("CIB_file", file)
	t.Setenv("CIB_shadow", "")
	device := func(id, params string) string {
		return `<primitive id="` + id + `" class="stonith" type="fence_absent"><instance_attributes id="` + id + `-i">` + params + `</instance_attributes></primitive>`
	}
	doc := `<cib validate-with="pacemaker-3.7" admin_epoch="0" epoch="1" num_updates="0"><configuration><crm_config/><nodes><node id="1" uname="n1"/></nodes><resources>` +
		device("ports", `<nvpair id="p" name="pcmk_host_map" value="n1:1;n2:2"/>`) + device("other", `<nvpair id="o" name="pcmk_host_list" value="n2"/>`) + device("asks", "") +
		`</resources><constraints/></configuration><status/></cib>`
	if err := os.WriteFile(file, []byte(doc), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ args, out, errs string }{
		{"--list n1", "ports\n1 fence device found\n", "asks may fence n1 too, but has not said so"},
		{"--list-registered", "ports\nother\nasks\n3 fence devices found\n", ""},
	} {
		var out, errs bytes.Buffer
		env := &cli.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &errs}
		if code := cli.Run(env, NewStonithAdmin(env), strings.Fields(c.args)); code != 0 || out.String() != c.out || !strings.Contains(errs.String(), c.errs) {
			t.Errorf("%s: exit code %d, %q, %q", c.args, code, out.String(), errs.String())
		}
	}
}
