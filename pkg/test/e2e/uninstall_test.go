package e2e

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestInstallSparesForeignFiles: after install, a second install and uninstall, exactly
// the files of other software are left, unchanged.
func TestInstallSparesForeignFiles(t *testing.T) {
	t.Parallel()
	bin, dest := program(t)["/lab/bin/quorate"], t.TempDir()
	root := filepath.Join(dest, "usr")
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	put := func(name string) {
		must(os.MkdirAll(filepath.Dir(filepath.Join(root, name)), 0o755))
		must(os.WriteFile(filepath.Join(root, name), []byte("foreign"), 0o755))
	}
	run := func(target string) string {
		out, err := exec.Command("make", "-C", "../../..", "-o", "build", target, "BIN="+bin, "DESTDIR="+dest, "PREFIX=/usr").CombinedOutput()
		if err != nil {
			t.Fatalf("make %s: %v\n%s", target, err, out)
		}
		return string(out)
	}
	foreign := []string{"bin/cl_status", "lib/heartbeat/heartbeat", "lib/systemd/system/corosync.service", "lib/systemd/system/pacemaker.service", "sbin/corosync-quorumtool",
		"sbin/crm_mon", "share/man/man8/mon.8", "share/pacemaker/pacemaker-3.9.rng"}
	for _, name := range foreign {
		put(name)
	}
	run("install")
	kept, shadowed, _ := strings.Cut(run("install"), "shadow these")
	if !strings.Contains(kept, "bin/cl_status") || strings.Contains(kept, "cibadmin") || !strings.Contains(shadowed, "/usr/sbin/crm_mon") {
		t.Error(kept, shadowed)
	}
	if schemas, _ := os.ReadDir(filepath.Join(root, "share/pacemaker")); len(schemas) != 1 {
		t.Errorf("our schemas have joined Pacemaker's: %v", schemas)
	}
	const later = "sbin/ipvsadm" // a package has replaced our link since
	must(os.Remove(filepath.Join(root, later)))
	put(later)
	run("uninstall")
	var left []string
	must(fs.WalkDir(os.DirFS(root), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			if b, _ := os.ReadFile(filepath.Join(root, name)); string(b) != "foreign" {
				name += " (changed)"
			}
			left = append(left, name)
		}
		return err
	}))
	if want := slices.Sorted(slices.Values(append(foreign, later))); !slices.Equal(left, want) {
		t.Errorf("left: %q, want %q", left, want)
	}
}
