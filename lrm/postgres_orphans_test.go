package lrm

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
)

func TestOnlyACrashedServerHasOrphanedBackends(t *testing.T) {
	r, data := newRig(t, nil), t.TempDir()
	r.write(filepath.Join(r.root, "15", "main", "postgresql.conf"), "#data_directory = '/other'\ndata_directory = '"+data+"' # here")
	server := exec.Command("sh", "-c", "cp /bin/sleep postgres && exec ./postgres 1000")
	server.Dir = data
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = server.Process.Kill(), server.Wait() })
	eventually(t, "the orphan is found", func() bool { return len(orphanedBackends(r.root)) == 1 })
	if err := os.WriteFile(filepath.Join(data, "postmaster.pid"), []byte(strconv.Itoa(server.Process.Pid)+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if found := orphanedBackends(r.root); len(found) > 0 {
		t.Errorf("a live server has the orphans %v", found)
	}
}
