package daemon

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/finding"
)

func TestUnwritableStateDirectory(t *testing.T) {
	dir := t.TempDir()
	if err := unwritable(dir); err != nil {
		t.Errorf("without a store: %v", err)
	}
	if err := os.WriteFile(filepath.Join(dir, "cluster.db"), []byte("state"), 0o600); err != nil {
		t.Fatal(err)
	}
	var w stateWatch
	w.fault.Store(new(unwritable(dir)))
	if text, _ := os.ReadFile(filepath.Join(dir, "cluster.db")); w.findings("a") != nil || string(text) != "state" {
		t.Errorf("a sound directory: %v, and the store has %q", w.findings("a"), text)
	}
	mounted := make(chan error)
	go func() {
		runtime.LockOSThread() // for good, so that no other goroutine sees the mount
		err := unix.Unshare(unix.CLONE_NEWNS)
		if err == nil {
			err = unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, "")
		}
		if err == nil {
			err = unix.Mount(dir, dir, "", unix.MS_BIND, "")
		}
		if err == nil {
			err = unix.Mount("", dir, "", unix.MS_REMOUNT|unix.MS_BIND|unix.MS_RDONLY, "")
			w.fault.Store(new(unwritable(dir)))
			err = errors.Join(err, unix.Unmount(dir, 0))
		}
		mounted <- err
	}()
	if err := <-mounted; err != nil {
		t.Skipf("no right to mount: %v", err)
	}
	if got := w.findings("a"); len(got) != 1 || got[0].Level != finding.Degraded || !got[0].Is(finding.DiskFull) || !strings.Contains(got[0].Text, "read-only") {
		t.Errorf("got %v", got)
	}
}

// /proc/self shows the namespaces of the first thread, which cannot end, so no test may run on it.
func init() { runtime.LockOSThread() }
