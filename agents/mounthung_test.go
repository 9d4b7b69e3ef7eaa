package agents

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

func TestFilesystemStopsAboveAMountWhoseServerHangs(t *testing.T) {
	ownMounts(t)
	server, err := os.OpenFile("/dev/fuse", os.O_RDWR, 0)
	if err != nil {
		t.Skipf("SKIPPED: FUSE is not available: %v", err)
	}
	defer server.Close()
	dir := t.TempDir()
	hung := filepath.Join(dir, "nas")
	must(t, unix.Mount("data", dir, "tmpfs", 0, ""))
	t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) })
	must(t, os.Mkdir(hung, 0o755))
	must(t, unix.Mount("nas", hung, "fuse", 0, fmt.Sprintf("fd=%d,rootmode=40000,user_id=0,group_id=0", server.Fd())))
	newResource(t, "Filesystem", "fs", t.TempDir(), "device=data;fstype=tmpfs;directory="+dir).do(step{"stop", 0}, step{"monitor", 7})
}
