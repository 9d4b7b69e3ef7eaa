package lrm

import (
	"os/exec"
	"testing"
	"time"
)

// keepInUse holds the device of a mounted image in a mount namespace that no unmount reaches.
func keepInUse(t *testing.T) (release func()) {
	user := exec.Command("unshare", "-m", "--propagation", "private", "sh", "-c", "echo; exec sleep 1000")
	out, err := user.StdoutPipe()
	if err == nil {
		err = user.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	release = func() { _, _ = user.Process.Kill(), user.Wait() }
	t.Cleanup(release)
	if _, err := out.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	return release
}

func TestFormerNameExcusesNoBusyDevice(t *testing.T) {
	r := newRig(t, nil)
	disk, _ := mountedImage(t, r)
	r.Forget(disk.Resource)
	disk.Resource, disk.Name = "disk", "monitor"
	if res := r.do(disk); res.RC != OK {
		t.Fatalf("the probe under the new name: %+v", res)
	}
	keepInUse(t)
	disk.Name = "stop"
	if res := r.do(disk); res.Succeeded() || res.Seen != Present {
		t.Errorf("the stop: %+v", res)
	}
}

func TestProbeOfARemovedResourceSeesItsDevice(t *testing.T) {
	r := newRig(t, nil)
	fs, _ := mountedImage(t, r)
	release := keepInUse(t)
	fs.Name = "stop"
	if res := r.do(fs); res.Succeeded() {
		t.Fatalf("the stop: %+v", res)
	}
	probe := Op{Resource: fs.Resource, Class: fs.Class, Provider: fs.Provider, Type: fs.Type, Name: "monitor", Timeout: time.Minute}
	r.write(r.root+"/resource.d/heartbeat/Filesystem", `exit 1`)
	r.Forget(fs.Resource)
	if res := r.do(probe); res.Seen != Present {
		t.Errorf("with a failing agent: %+v", res)
	}
	r.write(r.root+"/resource.d/heartbeat/Filesystem", `[ $1 = monitor -a -n "$OCF_RESKEY_directory" ] && exit 7; exit 1`)
	r.Forget(fs.Resource)
	if res := r.do(probe); res.RC != ErrGeneric || res.Seen != Present {
		t.Errorf("while the device is in use: %+v", res)
	}
	release()
	eventually(t, "the probe is believed", func() bool {
		r.Forget(fs.Resource)
		return r.do(probe).RC == NotRunning
	})
}
