package lrm

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestFrozenFileSystemStaysMountedUntilItThaws(t *testing.T) {
	r := newRig(t, nil)
	fs, dir := mountedImage(t, r)
	if out, err := exec.Command("fsfreeze", "-f", dir).CombinedOutput(); err != nil {
		t.Skipf("SKIPPED: nothing can be frozen: %v: %s", err, out)
	}
	thaw := func() error { return exec.Command("fsfreeze", "-u", dir).Run() }
	t.Cleanup(func() { _ = thaw() })

	fs.Name, fs.Timeout = "stop", 3*time.Second
	if res := r.do(fs); res.Succeeded() || !strings.Contains(res.ExitReason, "fsfreeze -u") {
		t.Errorf("a stop that the freeze outlasts: %+v", res)
	}
	if err := Force(t.Context(), r.cfg, fs); err == nil {
		t.Error("force has released it")
	}

	fs.Timeout = time.Minute
	r.Execute(fs)
	eventually(t, "the second stop is under way", func() bool { return len(r.InFlight()) == 1 })
	if err := thaw(); err != nil {
		t.Fatalf("the thaw: %v", err)
	}
	if res := <-r.Results(); !res.Succeeded() {
		t.Errorf("a stop that outlasts the freeze: %+v", res)
	}
	if _, err := os.Stat(filepath.Join(dir, "lost+found")); err == nil {
		t.Error("it is still mounted")
	}
}
