package crmmon

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

func call(t *testing.T, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	var out, errs bytes.Buffer
	env := &cli.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &errs}
	b := Backend{Dial: func() (Source, error) { return nil, exitcode.Errorf(exitcode.Disconnect, "the daemon is not running") }}
	code = cli.Run(env, New(env, b), args)
	return out.String(), errs.String(), code
}

func TestCommand(t *testing.T) {
	path := filepath.Join(t.TempDir(), "cib.xml")
	if err := os.WriteFile(path, []byte(small), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("CIB_file", path)
	out, errs, code := call(t, "-1", "-r")
	if code != 0 || errs != "" || !strings.Contains(out, "  * ip\t(ocf:heartbeat:IPaddr):\t Started n1\n  * web\t(lsb:httpd):\t Stopped\n") {
		t.Errorf("exit %d\n%s%s", code, out, errs)
	}
	if out, _, code := call(t, "-s"); code != 0 || out != "CLUSTER WARN: offline node: n2\n" {
		t.Errorf("-s: exit %d, %s", code, out)
	}
	if out, errs, code := call(t, "--output-as", "html"); code != 0 || !strings.Contains(out, "<h2>Node List</h2>") {
		t.Errorf("html: exit %d, %s", code, errs)
	}
	if out, errs, code := call(t, "-X"); code != 0 || !strings.Contains(out, "<crm_mon version=") || strings.Contains(out, "<status code") {
		t.Errorf("-X: exit %d, %s", code, errs)
	}
	t.Setenv("CIB_file", path+".none")
	if _, errs, code := call(t, "-1", "-V"); code != exitcode.NoSuchObject || !strings.Contains(errs, path+".none: there is no such configuration") {
		t.Errorf("no file: exit %d, %s", code, errs)
	}
	t.Setenv("CIB_file", "")
	if _, errs, code := call(t, "-1"); code != exitcode.Disconnect || errs != "crm_mon: the daemon is not running\n" {
		t.Errorf("no daemon: exit %d, %s", code, errs)
	}
}

func TestExtraSections(t *testing.T) {
	got := Render(smallCIB(t), Options{Now: time.Now(), Beyond: Beyond{Extra: []Section{{"Quorum", []string{"2 of 3 votes: majority"}}, {"Nothing", nil}}}})
	if !strings.HasSuffix(got, "\n\nQuorum:\n  * 2 of 3 votes: majority\n") {
		t.Errorf("%q", got)
	}
}

// TestEmpty sees that documents with nothing in them are rendered.
func TestEmpty(t *testing.T) {
	for _, text := range []string{"<cib/>", "<cib><configuration/></cib>", "<cib><configuration><resources><clone id='c'/><group id='g'/></resources></configuration><status><node_state/></status></cib>"} {
		root, err := cib.Parse([]byte(text), "x")
		if err != nil {
			t.Fatal(err)
		}
		got := Render(root, Options{Inactive: true})
		if !strings.Contains(got, "Current DC: NONE") {
			t.Errorf("%s:\n%s", text, got)
		}
	}
}

// FuzzRender looks for panics with any document and all options.
func FuzzRender(f *testing.F) {
	f.Add([]byte(small), uint16(3))
	f.Add([]byte(`<cib><configuration><resources><clone id="c"><group id="g"><primitive id="p"/></group></clone></resources></configuration><status><node_state id="1"><lrm><lrm_resources><lrm_resource id="p:3"><lrm_rsc_op operation="start" rc-code="0"/></lrm_resource></lrm_resources></lrm></node_state></status></cib>`), uint16(0xffff))
	f.Fuzz(func(t *testing.T, data []byte, bits uint16) {
		root, err := cib.Parse(data, "x")
		if err != nil {
			return
		}
		b := func(n int) bool { return bits&(1<<n) != 0 }
		Render(root, Options{Inactive: b(0), GroupByNode: b(1), Attributes: b(2), Failcounts: b(3), Operations: b(4), Timing: b(5), Brief: b(6), HideHeaders: b(7), Detail: b(8)})
		Simple(root, time.Time{})
	})
}
