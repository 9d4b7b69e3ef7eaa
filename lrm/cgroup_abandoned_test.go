package lrm

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

func TestAbandonedCgroupsAreRemoved(t *testing.T) {
	parent := newCgroup("")
	if parent.dir == "" {
		t.Skip("SKIPPED: there is no cgroup v2 here")
	}
	parent.started()
	defer parent.discard()
	const empty, used = "quorate-lrm-99999998/1", "quorate-lrm-99999999/1" // above any process number
	own := fmt.Sprintf("quorate-lrm-%d/1", os.Getpid())
	for _, dir := range []string{empty, used, own} {
		dir = filepath.Join(parent.dir, dir)
		if err := os.MkdirAll(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		defer os.Remove(filepath.Dir(dir))
		defer os.Remove(dir)
	}
	fd, err := os.Open(filepath.Join(parent.dir, used))
	if err != nil {
		t.Fatal(err)
	}
	defer fd.Close()
	service := exec.Command("sleep", "1000")
	service.SysProcAttr = &syscall.SysProcAttr{UseCgroupFD: true, CgroupFD: int(fd.Fd())}
	if err := service.Start(); err != nil {
		t.Fatal(err)
	}
	defer service.Wait()
	defer service.Process.Kill()

	exists := func(dir string) bool { _, err := os.Stat(filepath.Join(parent.dir, dir)); return err == nil }
	if removeAbandoned(parent.dir, time.Now().Add(-time.Hour)); !exists(empty) {
		t.Error("a recent group was removed")
	}
	removeAbandoned(parent.dir, time.Now().Add(time.Hour))
	for dir, want := range map[string]bool{filepath.Dir(empty): false, used: true, own: true} {
		if exists(dir) != want {
			t.Errorf("%s exists: %v", dir, !want)
		}
	}
}
