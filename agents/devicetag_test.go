package agents

import (
	"crypto/rand"
	"os/exec"
	"testing"

	"golang.org/x/sys/unix"
)

func TestFilesystemByTag(t *testing.T) {
	ownMounts(t)
	own, other, label := loopDisk(t, "random"), loopDisk(t, "random"), rand.Text()[:12]
	must(t, exec.Command("e2label", own, label).Run())
	for _, device := range []string{"LABEL=" + label, `LABEL="` + label + `"`, "-L " + label, "UUID=" + uuidOf(t.Context(), own)} {
		dir := t.TempDir()
		r := newResource(t, "Filesystem", "fs", t.TempDir(), "device="+device+";directory="+dir+";run_fsck=force")
		r.do(step{"monitor", 7}, step{"start", 0}, step{"monitor", 0})
		dev, ok := DeviceOf(map[string]string{"device": device, "directory": dir})
		if !ok || dev.Path() != own || dev.Free() == nil || FindDevice(t.Context(), device) != own {
			t.Errorf("%s: its device is %v, want %s in use", device, dev, own)
		}
		r.do(step{"stop", 0})
		must(t, unix.Mount(other, dir, "ext4", 0, ""))
		r.do(step{"monitor", 7}, step{"start", 1}, step{"stop", 0})
		if err := unix.Unmount(dir, 0); err != nil {
			t.Errorf("%s: another disk was unmounted: %v", device, err)
		}
	}
	newResource(t, "Filesystem", "fs", t.TempDir(), "device=LABEL=x"+label+";directory="+t.TempDir()).do(step{"start", 5})
	must(t, exec.Command("e2label", other, label).Run())
	newResource(t, "Filesystem", "fs", t.TempDir(), "device=LABEL="+label+";directory="+t.TempDir()).do(step{"start", 1}, step{"monitor", 7})
}
