package lrm

import (
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrm/lrmcore"
)

// keepInUse has a process in another mount namespace use a mounted image. A stop with force_unmount=false leaves it.
func keepInUse(t *testing.T, dir string) (release func()) {
	pid, _ := neighbour(t, dir, "unshare -m", "cd $d")
	return func() { _ = unix.Kill(pid, unix.SIGKILL) }
}

func TestFormerNameExcusesNoBusyDevice(t *testing.T) {
	r := newRig(t, nil)
	disk, dir := mountedImage(t, r, "force_unmount", "false")
	r.Forget(disk.Resource)
	disk.Resource, disk.Name = "disk", "monitor"
	if res := r.do(disk); res.RC != lrmcore.OK {
		t.Fatalf("the probe under the new name: %+v", res)
	}
	keepInUse(t, dir)
	disk.Name = "stop"
	if res := r.do(disk); res.Succeeded() || res.Seen != lrmcore.Present {
		t.Errorf("the stop: %+v", res)
	}
}

func TestProbeOfARemovedResourceSeesItsDevice(t *testing.T) {
	r := newRig(t, nil)
	fs, dir := mountedImage(t, r, "force_unmount", "false")
	release := keepInUse(t, dir)
	fs.Name = "stop"
	if res := r.do(fs); res.Succeeded() {
		t.Fatalf("the stop: %+v", res)
	}
	probe := lrmcore.Op{Resource: fs.Resource, Class: fs.Class, Provider: fs.Provider, Type: fs.Type, Name: "monitor", Timeout: time.Minute}
	r.write(r.root+"/resource.d/heartbeat/Filesystem", `exit 1`)
	r.Forget(fs.Resource)
	if res := r.do(probe); res.Seen != lrmcore.Present {
		t.Errorf("with a failing agent: %+v", res)
	}
	r.write(r.root+"/resource.d/heartbeat/Filesystem", `[ $1 = monitor -a -n "$OCF_RESKEY_directory" ] && exit 7; exit 1`)
	r.Forget(fs.Resource)
	if res := r.do(probe); res.RC != lrmcore.ErrGeneric || res.Seen != lrmcore.Present {
		t.Errorf("while the device is in use: %+v", res)
	}
	release()
	eventually(t, "the probe is believed", func() bool {
		r.Forget(fs.Resource)
		return r.do(probe).RC == lrmcore.NotRunning
	})
}

func TestStopUnderAFormerNameTellsOfTheNewOne(t *testing.T) {
	r := newRig(t, nil)
	fs, _ := mountedImage(t, r)
	disk := fs
	disk.Resource, disk.Name, fs.Name = "disk", "monitor", "stop"
	r.do(disk)
	if res := r.do(fs); !res.Succeeded() || !slices.Equal(res.AlsoStopped, []string{"disk"}) {
		t.Errorf("%+v", res)
	}
}

func TestCleanupDoesNotCountForAProbeUnderWay(t *testing.T) {
	r := newRig(t, nil)
	fs, dir := mountedImage(t, r)
	keepInUse(t, dir)
	if err := unix.Unmount(dir, 0); err != nil {
		t.Fatal(err)
	}
	busy := r.root + "/busy"
	r.write(r.root+"/resource.d/heartbeat/Filesystem", "[ $1 = monitor ] || exit 0; : >"+busy+"; while test -e "+busy+"; do sleep 0.05; done; exit 7")
	fs.Name, fs.Unmanaged, fs.Timeout = "monitor", true, time.Minute
	r.Execute(fs)
	eventually(t, "the probe runs", func() bool { return unix.Access(busy, unix.F_OK) == nil })
	r.Forget(fs.Resource)
	if len(r.Active()) != 1 || unix.Unlink(busy) != nil {
		t.Fatal("the probe has ended too early")
	}
	if res := r.next(); res.RC != lrmcore.ErrGeneric || len(r.Active()) != 1 {
		t.Errorf("%+v", res)
	}
}

func TestRemovedResourceStillSparesItsNode(t *testing.T) {
	r := newRig(t, nil)
	r.script("own", `[ $1 != stop ]`)
	start, stop := op("own", "start"), op("own", "stop")
	r.do(start)
	for _, stop.Spares = range []bool{true, false} {
		if res := r.do(stop); res.Succeeded() || !res.Op.Spares {
			t.Errorf("a stop with Spares=%v: %+v", stop.Spares, res)
		}
	}
}

func TestAgentThatFindsTheServiceStopsIt(t *testing.T) {
	r := newRig(t, nil)
	for _, agent := range []string{"former", "new"} {
		r.script(agent, `[ $1 != stop ] || : >`+r.root+"/"+agent)
	}
	r.do(op("former", "start"))
	r.refresh(op("new", "monitor"))
	res := r.do(op("new", "stop"))
	if !res.Succeeded() || unix.Access(r.root+"/new", unix.F_OK) != nil || unix.Access(r.root+"/former", unix.F_OK) == nil {
		t.Errorf("%+v", res)
	}
}

func TestOnlyMaintenanceHandsAServiceBack(t *testing.T) {
	r := newRig(t, nil)
	r.script("own", `exit 0`)
	r.do(op("own", "start"))
	probe := op("own", "monitor")
	probe.Params, probe.HandBack = nil, true
	r.Forget(probe.Resource)
	if res := r.do(probe); len(r.Active()) != 1 {
		t.Errorf("while it is managed: %+v", res)
	}
	if res := r.refresh(probe); len(r.Active()) != 0 {
		t.Errorf("in maintenance: %+v", res)
	}
}

func TestStopAfterARefreshHasTheFormerParameters(t *testing.T) {
	r := newRig(t, nil)
	r.script("own", `f=`+r.root+`/$OCF_RESKEY_name; case $1 in start) : >$f;; stop) rm -f $f;; monitor) test -e $f || exit 7;; esac`)
	with := func(task, name string) lrmcore.Op {
		o := op("own", task)
		o.Params = map[string]string{"name": name}
		return o
	}
	r.do(with("start", "old"))
	r.refresh(with("monitor", "new"))
	if res := r.do(with("stop", "new")); !res.Succeeded() || unix.Access(r.root+"/old", unix.F_OK) == nil {
		t.Errorf("%+v", res)
	}
}
