package daemon

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestFrozenFileSystemIsFound(t *testing.T) {
	dir := t.TempDir()
	runtime.LockOSThread() // the thread ends with the test, and its mounts with it
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		t.Skipf("SKIPPED: freezing a file system needs root: %v", err)
	}
	sh := func(script string) {
		t.Helper()
		cmd := exec.Command("sh", "-ec", script)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", script, err, out)
		}
	}
	sh("mount --make-rprivate /; truncate -s 8M image; mkfs.ext4 -q image; mkdir logs; mount -o loop image logs; echo line >logs/log")
	defer sh("umount -l logs")
	log := fmt.Sprintf("/proc/self/task/%d/root%s/logs/log", unix.Gettid(), dir)
	files := []string{"", filepath.Join(dir, "missing"), log}
	if got := stalled(files, time.Minute); got != "" {
		t.Fatalf("%s counts as stalled before the freeze", got)
	}
	if text, err := os.ReadFile(log); string(text) != "line\n" {
		t.Fatalf("the log is now %q: %v", text, err)
	}
	sh("fsfreeze -f logs")
	defer sh("fsfreeze -u logs")
	if got := stalled(files[2:], 100*time.Millisecond); got != log {
		t.Errorf("got %q for a frozen file system", got)
	}
}
