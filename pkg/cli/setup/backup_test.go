package setup

import (
	"bytes"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

func sample(t testing.TB) []byte {
	a := archive{manifest: manifest{Format: format}, root: cib.Empty("pacemaker-3.9"), history: []byte("history"),
		files: []archivedFile{{name: "authkeys", mode: 0o600, data: []byte("auth 1\n")}, {name: "ha.cf", mode: 0o644, data: []byte("crm yes\n")}, {name: "resource.d/app", mode: 0o755, data: []byte("#!/bin/sh\n")}}}
	b, err := a.encode()
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func offline(dir string, command func(*cli.Env) *cobra.Command, stdin []byte, args ...string) (code int, out, errs string) {
	var o, e bytes.Buffer
	env := &cli.Env{Stdin: bytes.NewReader(stdin), Stdout: &o, Stderr: &e, RunDir: dir}
	code = cli.Run(env, command(env), append(args, "--config-dir", dir+"/etc", "--state-dir", dir+"/state"))
	return code, o.String(), e.String()
}

func TestRoundTripWithoutADaemon(t *testing.T) {
	dir := t.TempDir()
	if code, _, errs := offline(dir, NewRestore, sample(t), "-"); code != 0 {
		t.Fatal(errs)
	}
	_, out, errs := offline(dir, NewBackup, nil, "-")
	got, err := decode(strings.NewReader(out), "again")
	want, _ := decode(bytes.NewReader(sample(t)), "sample")
	if err != nil {
		t.Fatal(err, errs)
	}
	got.files = slices.DeleteFunc(got.files, func(f archivedFile) bool { return f.mode.IsDir() })
	for i := range got.files {
		got.files[i].owner = nil
	}
	if !reflect.DeepEqual(got.files, want.files) || !cib.Equal(got.root, want.root) || string(got.history) != "history" {
		t.Fatalf("%+v %v %s", got, err, errs)
	}

	keys := filepath.Join(dir, "etc", "authkeys")
	if err := os.WriteFile(keys, []byte("rotated"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, out, _ = offline(dir, NewRestore, sample(t), "-")
	_, _, errs = offline(dir, NewBackup, nil, keys)
	if b, _ := os.ReadFile(keys); string(b) != "rotated" || !strings.Contains(out, "authkeys, which differs") || !strings.Contains(errs, "is not a backup") {
		t.Errorf("authkeys is %q after\n%s%s", b, out, errs)
	}
}

func TestUnusableBackupWritesNothing(t *testing.T) {
	good := sample(t)
	newer, _ := (&archive{manifest: manifest{Format: format + 1}}).encode()
	outside, _ := (&archive{manifest: manifest{Format: format}, files: []archivedFile{{name: "../x"}}}).encode()
	bad := [][]byte{newer, outside, []byte("<resources/>")}
	for n := range good {
		bad = append(bad, good[:n])
	}
	flipped := bytes.Clone(good)
	flipped[len(good)-6]++ // the checksum
	dir := t.TempDir()
	for i, b := range append(bad, flipped) {
		code, _, errs := offline(dir, NewRestore, b, "-")
		if left, _ := os.ReadDir(dir); code != exitcode.DataErr || len(left) > 0 {
			t.Fatalf("case %d: exit code %d, wrote %v: %s", i, code, left, errs)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(sample(f))
	f.Add([]byte("<cib><configuration/></cib>"))
	f.Fuzz(func(t *testing.T, b []byte) {
		if a, err := decode(bytes.NewReader(b), "input"); err == nil && a.root == nil && a.manifest.Format == 0 {
			t.Error("accepted what is neither a CIB nor a backup")
		}
	})
}
