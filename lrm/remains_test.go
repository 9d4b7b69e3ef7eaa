package lrm

import (
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrm/cgroup/cgrouptest"
	"github.com/quorate/quorate/lrm/lrmcore"
)

// refresh cleans up an unmanaged resource and returns its probe.
func (r *rig) refresh(op lrmcore.Op) lrmcore.Result {
	r.Forget(op.Resource)
	op.Name, op.Unmanaged = "monitor", true
	return r.do(op)
}

func TestLazyUnmountHidesNoUser(t *testing.T) {
	r := newRig(t, nil)
	fs, dir := mountedImage(t, r)
	r.write(r.root+"/resource.d/heartbeat/Filesystem", `[ $1 = stop ] || exit 7`)
	user := exec.Command("sleep", "1000")
	user.Dir = dir
	if err := user.Start(); err != nil {
		t.Fatal(err)
	}
	defer user.Wait()
	defer user.Process.Kill()
	if err := unix.Unmount(dir, unix.MNT_DETACH); err != nil {
		t.Fatal(err)
	}
	if res := r.refresh(fs); res.RC != lrmcore.ErrGeneric {
		t.Fatalf("the probe: %+v", res)
	}
	fs.Name, fs.Timeout = "stop", 8*time.Second
	if res := r.do(fs); !res.Succeeded() || res.Seen != lrmcore.DeviceFree {
		t.Errorf("the stop: %+v", res)
	}
}

func TestRefreshHidesNoWorker(t *testing.T) {
	cgrouptest.New(t)
	r := newRig(t, nil)
	r.script("nginx", `[ $1 = start ] || exit 7; sleep 1000 &>/dev/null &`)
	op := lrmcore.Op{Resource: "web", Class: "ocf", Provider: "test", Type: "nginx", Name: "start", Timeout: time.Minute}
	r.do(op)
	if res := r.refresh(op); res.RC != lrmcore.ErrGeneric || len(r.Active()) != 1 {
		t.Errorf("with a worker: %+v", res)
	}
	r.killAll(op.Resource)
	if res := r.refresh(op); res.RC != lrmcore.NotRunning || len(r.Active()) != 0 {
		t.Errorf("without one: %+v", res)
	}
}

func TestCleanupHidesNoServer(t *testing.T) {
	cgrouptest.New(t)
	r := newRig(t, nil)
	r.script("own", `case $1 in start) sleep 1000 &>/dev/null & ;; stop) kill -KILL $$;; *) exit 7;; esac`)
	do := func(name string) lrmcore.Result {
		return r.do(lrmcore.Op{Resource: "db", Class: "ocf", Provider: "test", Type: "own", Name: name, Timeout: time.Minute})
	}
	do("start")
	do("stop")
	r.Forget("db")
	if res := r.refresh(lrmcore.Op{Resource: "db", Class: "ocf", Provider: "test", Type: "own", Timeout: time.Minute}); res.RC != lrmcore.ErrGeneric {
		t.Errorf("with its server: %+v", res)
	}
	r.killAll("db")
	r.Forget("db")
	if res := do("monitor"); res.RC != lrmcore.NotRunning {
		t.Errorf("without it: %+v", res)
	}
}

func TestForceKillsWhatAStopHasLeft(t *testing.T) {
	r := newRig(t, nil)
	fs, dir := mountedImage(t, r)
	r.script("upload", "cd "+dir+"; timeout 100 sleep 100 &>/dev/null &")
	r.do(lrmcore.Op{Resource: "db", Class: "ocf", Provider: "test", Type: "upload", Name: "stop", Timeout: time.Minute})
	if err := Force(t.Context(), r.cfg, fs); err != nil {
		t.Error(err)
	}
}

func TestForceSparesAStopWithoutEnvironment(t *testing.T) {
	r := newRig(t, nil)
	fs, dir := mountedImage(t, r)
	r.script("flush", "cd "+dir+"; exec env -i sh -c ': >busy; while test -e busy; do sleep 0.05; done'")
	r.Execute(lrmcore.Op{Resource: "db", Class: "ocf", Provider: "test", Type: "flush", Name: "stop", Timeout: time.Minute})
	eventually(t, "the stop works and is recorded", func() bool {
		records, _ := filepath.Glob(r.run + "/.stop-*")
		return len(records) > 0 && unix.Access(dir+"/busy", unix.F_OK) == nil
	})
	if Force(t.Context(), r.cfg, fs) == nil || unix.Unlink(dir+"/busy") != nil {
		t.Error("the file system was unmounted")
	}
	if res := r.next(); !res.Succeeded() {
		t.Errorf("%+v", res)
	}
}

func TestRefreshAsksTheFormerAgent(t *testing.T) {
	r := newRig(t, nil)
	r.script("former", `case $1 in start) touch $OCF_RESKEY_state;; stop) rm $OCF_RESKEY_state;; *) test -e "$OCF_RESKEY_state" || exit 7;; esac`)
	r.script("later", `exit 7`)
	state := r.root + "/state"
	former := lrmcore.Op{Resource: "db", Class: "ocf", Provider: "test", Type: "former", Name: "start", Timeout: time.Minute, Params: map[string]string{"state": state}}
	later := lrmcore.Op{Resource: "db", Class: "ocf", Provider: "test", Type: "later", Name: "stop", Timeout: time.Minute, Params: map[string]string{}}
	r.do(former)
	if res := r.refresh(later); res.RC != lrmcore.ErrGeneric || len(r.Active()) != 1 {
		t.Errorf("while it runs: %+v", res)
	}
	if res := r.do(later); !res.Succeeded() || unix.Access(state, unix.F_OK) == nil {
		t.Errorf("the former agent has not stopped it: %+v", res)
	}
	r.do(former)
	if err := unix.Unlink(state); err != nil {
		t.Fatal(err)
	}
	if res := r.refresh(later); res.RC != lrmcore.NotRunning || len(r.Active()) != 0 {
		t.Errorf("after a stop by hand: %+v", res)
	}
}
