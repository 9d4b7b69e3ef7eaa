package agents

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

func loopDisk(t *testing.T, uuid string) string {
	out, err := exec.Command("sh", "-c", `truncate -s 8M "$1" && mkfs.ext4 -q -U "$2" "$1" && losetup -f --show "$1"`, "sh", filepath.Join(t.TempDir(), "disk"), uuid).Output()
	if err != nil {
		t.Skipf("SKIPPED: no loop device can be had here: %v", err)
	}
	dev := strings.TrimSpace(string(out))
	t.Cleanup(func() { _ = exec.Command("losetup", "-d", dev).Run() })
	return dev
}

func TestFilesystemLeavesAnotherDiskAlone(t *testing.T) {
	ownMounts(t)
	const uuid = "11111111-1111-1111-1111-111111111111"
	own, secondPath, other := loopDisk(t, uuid), loopDisk(t, uuid), loopDisk(t, "random")
	for _, c := range []struct {
		name    string
		mounted []string
		steps   []step
		stays   bool
	}{
		{"another disk", []string{other}, []step{{"monitor", 7}, {"start", 1}, {"stop", 0}, {"stop", 0}}, true},
		{"the disk that its name once led to", []string{other}, []step{{"stop", 0}}, false},
		{"possibly the same disk", []string{secondPath}, []step{{"monitor", 1}, {"stop", 0}}, false},
		{"another disk over its own", []string{own, other}, []step{{"monitor", 1}, {"stop", 0}}, false},
	} {
		dir := t.TempDir()
		for _, dev := range c.mounted {
			must(t, unix.Mount(dev, dir, "ext4", 0, ""))
		}
		newResource(t, "Filesystem", "fs", t.TempDir(), "device="+own+";directory="+dir).do(c.steps...)
		if stayed := unix.Unmount(dir, 0) == nil; stayed != c.stays {
			t.Errorf("%s: still mounted: %t", c.name, stayed)
		}
	}
}
