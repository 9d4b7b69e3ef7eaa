package lrm

import (
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrm/lrmcore"
)

// No probe, start or stop of a second file system may touch or hide the mount of the first.
func TestFileSystemLeavesTheMountOfAnotherAlone(t *testing.T) {
	for _, below := range []string{"", "/inner"} {
		r, dir := newRig(t, nil), t.TempDir()
		tmpfs := func(id, dir string) lrmcore.Op {
			return lrmcore.Op{Resource: id, Class: "ocf", Provider: "quorate", Type: "Filesystem", Name: "start", Timeout: 2 * time.Second,
				Params: map[string]string{"device": id, "directory": dir, "fstype": "tmpfs"}}
		}
		if res := r.do(tmpfs("first", dir+below)); !res.Succeeded() {
			t.Skipf("SKIPPED: nothing can be mounted: %s", res.ExitReason)
		}
		t.Cleanup(func() { _ = unix.Unmount(dir+below, unix.MNT_DETACH) })
		r.write(dir+below+"/file", "")
		second := tmpfs("second", dir)
		for _, step := range []struct {
			name string
			rc   int
		}{{"monitor", lrmcore.NotRunning}, {"start", lrmcore.ErrGeneric}, {"stop", lrmcore.OK}} {
			second.Name = step.name
			if res := r.do(second); res.RC != step.rc || unix.Access(dir+below+"/file", unix.F_OK) != nil {
				t.Fatalf("%s beside a mount on %q: %+v", step.name, below, res)
			}
		}
	}
}
