package agents

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sys/procfs"
)

// hungShare mounts a tmpfs, and below it a share whose server never answers.
func hungShare(t *testing.T) (dir, hung string) {
	ownMounts(t)
	server, err := os.OpenFile("/dev/fuse", os.O_RDWR, 0)
	if err != nil {
		t.Skipf("SKIPPED: FUSE is not available: %v", err)
	}
	t.Cleanup(func() { server.Close() })
	dir = t.TempDir()
	hung = filepath.Join(dir, "nas")
	must(t, unix.Mount("data", dir, "tmpfs", 0, ""))
	t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) })
	must(t, os.Mkdir(hung, 0o755))
	must(t, unix.Mount("nas", hung, "fuse", 0, fmt.Sprintf("fd=%d,rootmode=40000,user_id=0,group_id=0", server.Fd())))
	return dir, hung
}

func TestFilesystemStopsAShareWhoseServerHangs(t *testing.T) {
	_, hung := hungShare(t)
	newResource(t, "Filesystem", "fs", t.TempDir(), "device=nas;fstype=glusterfs;directory="+hung).do(step{"stop", 0}, step{"monitor", 7})
}

func TestFilesystemStopsAboveAHungShareThatIsAwaited(t *testing.T) {
	dir, hung := hungShare(t)
	df := exec.Command("stat", "-f", hung)
	must(t, df.Start())
	t.Cleanup(func() { _, _ = df.Process.Kill(), df.Wait() })
	if !until(t.Context(), time.Minute, 10*time.Millisecond, func() bool {
		p, _ := procfs.ReadStat(df.Process.Pid)
		return p.State == "D"
	}) {
		t.Fatal("nothing waits for the server")
	}
	newResource(t, "Filesystem", "fs", t.TempDir(), "CRM_meta_timeout=4000;device=data;fstype=tmpfs;directory="+dir).do(step{"stop", 0}, step{"monitor", 7})
}
