package lrm

import (
	"context"
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrm/cgroup/cgrouptest"
	"github.com/quorate/quorate/lrm/journal"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
)

// lockHolder starts a service that has left the session of its agent and holds a lock.
const lockHolder = `exec 9>"$HA_RSCTMP/lock"; flock 9; setsid sleep 600 >/dev/null 2>&1 &`

// Force finds a detached service and spares its stop, whose success is the proof. The monitor,
// which never finds anything, is not.
func TestForceKillsADetachedService(t *testing.T) {
	cgrouptest.New(t)
	for stop, want := range map[string]string{`flock "$HA_RSCTMP/lock" true`: lrmcore.ReleasedByForce, "sleep 5": lrmcore.NotReleased} {
		r := newRig(t, nil)
		r.script("slow", "case $1 in\nstart) "+lockHolder+" ;;\nstop) "+stop+" ;;\nmonitor) exit 7 ;;\nesac; exit 0")
		if res := r.do(op("slow", "start")); !res.Succeeded() || res.Op.Unreachable {
			t.Fatalf("%+v", res)
		}
		if got := stopWithin(r.LRM, 100*time.Millisecond, stopRules{}); len(got) != 1 || got[0].How != want {
			t.Errorf("want %q: %+v", want, got)
		}
	}
}

func TestStartSaysThatForceCannotReachTheService(t *testing.T) {
	r := newRig(t, nil)
	r.script("guest", "exit 0")
	if res := r.do(op("guest", "start")); !res.Succeeded() || !res.Op.Unreachable {
		t.Errorf("%+v", res)
	}
}

// The stop of a dead daemon goes on, also when it prints, and the successor's begins after it.
func TestSuccessorWaitsForAStop(t *testing.T) {
	t.Run("recorded", func(t *testing.T) { successorWaits(t, `"group"`) })
	t.Run("before the journal has its process", func(t *testing.T) { successorWaits(t, `"unknown"`) })
}

// successorWaits gives the field with the process another name in the journal. Unlike a dead daemon,
// the first executor still sees its stop end; only after code 8 does it leave the cgroup alone.
func successorWaits(t *testing.T, field string) {
	r := newRig(t, nil)
	r.script("svc", `cd "$HA_RSCTMP"; [ $1 = stop ] || exit 0
[ -e there ] && { [ -e ended ] && exit 0 || exit 1; }
touch there; until [ -e go ]; do echo waiting; sleep 0.01; done; touch ended; exit 8`)
	r.do(op("svc", "start"))
	r.Execute(op("svc", "stop"))
	eventually(t, "the stop runs", r.made)
	r.Close()
	text, err := os.ReadFile(journal.File(r.cfg.RunDir))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(journal.File(r.cfg.RunDir), []byte(strings.ReplaceAll(string(text), `"group"`, field)), 0o600); err != nil {
		t.Fatal(err)
	}
	next := New(Config{OCFRoot: r.root, RunDir: r.run})
	defer next.Close()
	next.Execute(op("svc", "stop"))
	eventually(t, "the second stop is under way", func() bool { return len(next.InFlight()) == 1 })
	r.write(filepath.Join(r.run, "go"), "")
	if res := <-next.Results(); !res.Succeeded() || len(next.Active()) > 0 {
		t.Errorf("%+v", res)
	}
}

// mountedImage starts a Filesystem on a loop device, with symbolic links as its device and directory.
func mountedImage(t *testing.T, r *rig, params ...string) (fs lrmcore.Op, dir string) {
	t.Helper()
	image, dir, link := filepath.Join(r.root, "image"), filepath.Join(r.root, "real"), filepath.Join(r.root, "link")
	if out, err := exec.Command("sh", "-c", `truncate -s 8M "$1" && mkfs.ext4 -q "$1" && mkdir "$2" && ln -s "$2" "$3" && ln -s "$1" "$1.link" && mount -o loop "$1" "$2"`, "sh", image, dir, link).CombinedOutput(); err != nil {
		t.Skipf("SKIPPED: no image can be mounted: %v: %s", err, out)
	}
	t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) })
	fs = lrmcore.Op{Resource: "fs", Class: "ocf", Provider: "heartbeat", Type: "Filesystem", Name: "start", Timeout: 2 * time.Second,
		Params: map[string]string{"device": image + ".link", "directory": link, "options": "loop", "fstype": "ext4"}}
	for i := 0; i < len(params); i += 2 {
		fs.Params[params[i]] = params[i+1]
	}
	r.write(filepath.Join(r.root, "resource.d", "heartbeat", "Filesystem"), `[ $1 != stop ] || umount "$OCF_RESKEY_directory" || true`)
	if res := r.do(fs); !res.Succeeded() {
		t.Fatalf("%+v", res)
	}
	return fs, dir
}

// A file system is released when its device is free, not when its directory is.
func TestBindMountKeepsAFileSystemActive(t *testing.T) {
	r := newRig(t, nil)
	fs, dir := mountedImage(t, r, "force_unmount", "false")
	bind := t.TempDir()
	if err := unix.Mount(dir, bind, "", unix.MS_BIND, ""); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Unmount(bind, unix.MNT_DETACH) })
	neighbour(t, bind, "", "cd $d")
	fs.Name = "stop"
	if res := r.do(fs); res.Succeeded() || !strings.Contains(res.ExitReason, "mounted on "+bind) || len(r.Active()) != 1 {
		t.Errorf("the stop: %+v", res)
	}
	if err := Force(t.Context(), r.cfg, fs); err != nil {
		t.Errorf("force: %v", err)
	}
	if _, err := os.Stat(filepath.Join(bind, "lost+found")); err == nil {
		t.Error("the bind mount is still there")
	}
}

func TestDeviceIsRememberedWhenItsLinkVanishes(t *testing.T) {
	r := newRig(t, nil)
	fs, dir := mountedImage(t, r)
	open, err := os.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer open.Close()
	if err := errors.Join(unix.Unmount(dir, unix.MNT_DETACH), os.Remove(fs.Params["device"])); err != nil {
		t.Fatal(err)
	}
	r.Close()
	next := New(r.cfg)
	defer next.Close()
	fs.Name, fs.Timeout = "stop", 300*time.Millisecond
	next.Execute(fs)
	if res := <-next.Results(); res.Succeeded() || res.Seen != lrmcore.Present {
		t.Errorf("the stop: %+v", res)
	}
}

func TestDeviceThatTheNameLeadsToNowMustBeFreeToo(t *testing.T) {
	r := newRig(t, nil)
	fs, _ := mountedImage(t, r)
	fs.Device = filepath.Join(t.TempDir(), "former")
	r.write(fs.Device, "")
	if seen, how := r.observe(t.Context(), &fs); seen != lrmcore.Present {
		t.Errorf("observed %d: %s", seen, how)
	}
}

func TestOneOfTwoStopsLooksAtASharedDevice(t *testing.T) {
	r := newRig(t, nil)
	fs, dir := mountedImage(t, r)
	other := fs
	other.Resource, other.Params = "other", maps.Clone(fs.Params)
	other.Params["directory"] = t.TempDir() // with the same one it would be the same mount
	r.do(other)
	open, err := os.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer open.Close()
	// Both are active until their results have been taken in.
	var seen []lrmcore.Observation
	for _, o := range []lrmcore.Op{fs, other} {
		o.Name = "stop"
		stop := lrmcore.Result{Op: o}
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		r.checkStop(ctx, &stop, nil)
		cancel()
		seen = append(seen, stop.Seen)
	}
	if seen[0] != lrmcore.Unobserved || seen[1] != lrmcore.Present {
		t.Errorf("observed: %v", seen)
	}
}

// A mount that force cannot see, as in another namespace or after a lazy unmount, allows no proof.
func TestHiddenMountIsNotReleased(t *testing.T) {
	r := newRig(t, nil)
	fs, dir := mountedImage(t, r)
	open, err := os.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer open.Close()
	if err := unix.Unmount(dir, unix.MNT_DETACH); err != nil {
		t.Fatal(err)
	}
	if err := Force(t.Context(), r.cfg, fs); err == nil {
		t.Error("force has proved a release")
	}
	open.Close()
	eventually(t, "the device is free", func() bool { return Force(t.Context(), r.cfg, fs) == nil })
}

func TestForceFollowsASymbolicLink(t *testing.T) {
	r := newRig(t, nil)
	fs, dir := mountedImage(t, r)
	fs.Params["device"] = "server:/export" // so only the directory tells where it is
	if err := Force(t.Context(), r.cfg, fs); err == nil {
		t.Error("force has proved a release without a device")
	}
	if _, err := os.Stat(filepath.Join(dir, "lost+found")); err == nil {
		t.Error("it is still mounted")
	}
}

func TestForceProvesNothingForAnAddressWithUnknownParameters(t *testing.T) {
	for _, name := range []string{"unique_clone_address", "network_namespace", "local_stop_script", "CRM_meta_globally_unique"} {
		o := lrmcore.Op{Resource: "ip", Class: "ocf", Provider: "heartbeat", Type: "IPaddr2", Params: map[string]string{"ip": "192.0.2.77", name: "true"}}
		if Force(t.Context(), Config{RunDir: t.TempDir()}, o) == nil {
			t.Errorf("with %s force has proved a release", name)
		}
	}
}

func TestStartSaysThatForceBreaksTheStop(t *testing.T) {
	r := newRig(t, nil)
	r.script("pgsqlms", lockHolder)
	t.Cleanup(func() { proc.Kill(r.scripts.ProcessesOf("r1")) })
	if res := r.do(op("pgsqlms", "start")); !res.Succeeded() || !res.Op.Unreachable {
		t.Errorf("%+v", res)
	}
}

// A bind mount has no device that would show that the agent has missed it.
func TestMountIsFoundWhenItsPathChanges(t *testing.T) {
	for _, c := range []struct{ change, force string }{{"mv a moved", "true"}, {"ln -sfn b link", "true"}, {"mv a moved", "false"}} {
		r, top := newRig(t, nil), t.TempDir()
		sh := func(script string) error { return exec.Command("sh", "-c", `cd "$0" && `+script, top).Run() }
		if err := sh("mkdir -p data/mark a/d b/d && ln -s a link && mount --bind data a/d"); err != nil {
			t.Skipf("SKIPPED: nothing can be mounted: %v", err)
		}
		t.Cleanup(func() { _ = sh("umount */d") })
		fs := lrmcore.Op{Resource: "fs", Class: "ocf", Provider: "heartbeat", Type: "Filesystem", Name: "start", Timeout: 2 * time.Second,
			Params: map[string]string{"device": top + "/data", "directory": top + "/link/d", "options": "bind", "fstype": "none", "force_unmount": c.force}}
		r.write(filepath.Join(r.root, "resource.d", "heartbeat", "Filesystem"), `[ $1 != stop ] || umount "$OCF_RESKEY_directory" || true`)
		started := r.do(fs)
		if err := sh(c.change); err != nil || !started.Succeeded() {
			t.Fatalf("%v, %+v", err, started)
		}
		fs.Name = "stop"
		if res, gone := r.do(fs), sh("ls -d */d/mark") != nil; res.Succeeded() != gone || gone != (c.force == "true") {
			t.Errorf("%v: unmounted: %v; the stop: %+v", c, gone, res)
		}
		if r.force(t.Context(), started.Op); sh("ls -d */d/mark") == nil {
			t.Errorf("%v: force has left the mount", c)
		}
	}
}

func TestSnapshotThatTookTheNameNeedNotBeFree(t *testing.T) {
	r := newRig(t, nil)
	fs, _ := mountedImage(t, r)
	snapshot, _ := mountedImage(t, newRig(t, nil))
	r.noteReach(t.Context(), &fs)
	fs.Params["device"] = snapshot.Params["device"]
	if res := r.force(t.Context(), fs); res.Seen == lrmcore.Present {
		eventually(t, "the first device is free", func() bool { seen, _ := r.observe(t.Context(), &fs); return seen == lrmcore.DeviceFree })
	} else if res.Seen != lrmcore.DeviceFree {
		t.Errorf("%+v", res)
	}
}
