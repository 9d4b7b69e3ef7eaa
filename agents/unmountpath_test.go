package agents

import (
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

func TestMountBeyondPathMaxIsUnmounted(t *testing.T) {
	ownMounts(t)
	top, name := t.TempDir(), strings.Repeat("x", 200)
	must(t, unix.Mount("tmpfs", top, "tmpfs", 0, ""))
	t.Cleanup(func() { _ = unix.Unmount(top, unix.MNT_DETACH) })
	t.Chdir(top)
	for range 45 {
		must(t, os.Mkdir(name, 0o700))
		must(t, os.Chdir(name))
	}
	must(t, unix.Mount("tmpfs", ".", "tmpfs", 0, ""))
	must(t, os.Chdir("/"))
	must(t, forceUnmount(&Env{}, top))
	if left, err := mountsBelow(top); err != nil || len(left) > 0 {
		t.Errorf("%d mounts are left: %v", len(left), err)
	}
}
