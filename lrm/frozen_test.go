package lrm

import (
	"os/exec"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrm/lrmcore"
)

func freeze(t *testing.T, dir string) (thaw func() error) {
	t.Helper()
	if out, err := exec.Command("fsfreeze", "-f", dir).CombinedOutput(); err != nil {
		t.Skipf("SKIPPED: nothing can be frozen: %v: %s", err, out)
	}
	thaw = func() error { return exec.Command("fsfreeze", "-u", dir).Run() }
	t.Cleanup(func() { _ = thaw() })
	return thaw
}

func TestStopWaitsForTheThaw(t *testing.T) {
	r := newRig(t, nil)
	fs, dir := mountedImage(t, r)
	bind, target := fs, t.TempDir()
	bind.Resource, bind.Params = "bind", map[string]string{"device": dir, "directory": target, "options": "bind"}
	if err := unix.Mount(dir, target, "", unix.MS_BIND, ""); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Unmount(target, unix.MNT_DETACH) })
	r.do(bind)
	for _, c := range []struct {
		op  lrmcore.Op
		dir string
	}{{bind, target}, {fs, dir}} {
		thaw := freeze(t, c.dir)
		c.op.Name, c.op.Timeout = "stop", time.Minute
		r.Execute(c.op)
		eventually(t, "the stop waits", func() bool { return exec.Command("pgrep", "-f", "^rmdir "+c.dir).Run() == nil })
		if err := thaw(); err != nil {
			t.Fatalf("the thaw of %s: %v", c.op.Resource, err)
		}
		if res := <-r.Results(); !res.Succeeded() {
			t.Errorf("%+v", res)
		}
	}
}

func TestStopEndsALongFreeze(t *testing.T) {
	r := newRig(t, nil)
	fs, dir := mountedImage(t, r)
	freeze(t, dir)
	fs.Name, fs.Timeout = "stop", 6*time.Second
	if res := r.do(fs); !res.Succeeded() || res.Seen != lrmcore.DeviceFree {
		t.Errorf("%+v", res)
	}
}

func TestForceEndsAFreeze(t *testing.T) {
	r := newRig(t, nil)
	_, dir := mountedImage(t, r)
	if out, err := exec.Command("sh", "-ec", `cd "$0"; truncate -s 1M image; mkfs.ext2 -q image; mkdir inner; mount -o loop image inner`, dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	freeze(t, dir+"/inner")
	freeze(t, dir)
	if err := Force(t.Context(), r.cfg, *r.journal.ActiveOps()[0]); err != nil {
		t.Error(err)
	}
}

func TestForceThawsWhatAServiceWaitsFor(t *testing.T) {
	r := newRig(t, nil)
	_, dir := mountedImage(t, r)
	r.script("app", "[ $1 != stop ] || touch "+dir+"/stopped")
	r.do(op("app", "start"))
	freeze(t, dir)
	now := time.Now()
	r.StopBy(lrmcore.StopPlan{Rule: func(op *lrmcore.Op, _ bool) lrmcore.StopRule {
		return lrmcore.StopRule{Begin: now, Force: now, StopTimeout: time.Minute, Keep: op.Resource == "fs"}
	}})
	eventually(t, "the service is released", func() bool { return len(r.Active()) == 1 })
}
