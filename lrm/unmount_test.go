package lrm

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrm/lrmcore"
)

// neighbour runs a script in another mount namespace, and then stays there. In the script $d is the
// mount point and $t an empty directory. The channel is closed when the process has ended.
func neighbour(t *testing.T, dir, unshare, script string) (pid int, ended chan struct{}) {
	t.Helper()
	cmd := exec.Command("sh", "-c", "exec "+unshare+` sh -ec "$0"`, script+"; echo; exec sleep 1000")
	cmd.Env, cmd.Stderr, ended = append(os.Environ(), "d="+dir, "t="+t.TempDir()), os.Stderr, make(chan struct{})
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err == nil {
		_, err = bufio.NewReader(out).ReadString('\n')
	}
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = cmd.Wait(); close(ended) }()
	t.Cleanup(func() { _ = cmd.Process.Kill(); <-ended })
	return cmd.Process.Pid, ended
}

// sharedDisk is [mountedImage] below a shared mount, as on a machine with systemd, and with the built-in agent.
func sharedDisk(t *testing.T, r *rig) (fs lrmcore.Op, dir string) {
	top := t.TempDir()
	if err := errors.Join(unix.Mount("top", top, "tmpfs", 0, ""), unix.Mount("", top, "", unix.MS_SHARED, "")); err != nil {
		t.Skipf("SKIPPED: nothing can be mounted: %v", err)
	}
	t.Cleanup(func() { _ = unix.Unmount(top, unix.MNT_DETACH) })
	image, dir := r.root+"/image", top+"/data"
	if out, err := exec.Command("sh", "-ec", `truncate -s 8M "$0"; mkfs.ext4 -q "$0"; mkdir "$1"; mount -o loop "$0" "$1"; mkdir "$1/sub"`, image, dir).CombinedOutput(); err != nil {
		t.Skipf("SKIPPED: no image can be mounted: %v: %s", err, out)
	}
	fs = lrmcore.Op{Resource: "fs", Class: "ocf", Provider: "quorate", Type: "Filesystem", Name: "start", Timeout: 4 * time.Second,
		Params: map[string]string{"device": image, "directory": dir, "options": "loop", "fstype": "ext4"}}
	if res := r.do(fs); !res.Succeeded() {
		t.Fatalf("%+v", res)
	}
	return fs, dir
}

func TestDeviceIsFreedInEveryMountNamespace(t *testing.T) {
	const private, slave = "unshare -m", "unshare -m --propagation slave"
	for name, c := range map[string]struct {
		unshare, script string
		ends            bool
	}{
		"idle copy":              {private, "true", false},
		"ReadWritePaths":         {slave, "mount --bind $d/sub $d/sub", false},
		"InaccessiblePaths":      {slave, "mount -t tmpfs mask $d/sub", false},
		"volume":                 {private, "mount --bind $d/sub $t; umount $d; mount -t tmpfs other $d", false},
		"volume without /proc":   {private, "mount --bind $d/sub $t; mount -t tmpfs other /proc", false},
		"rootless volume":        {"unshare -Urm --propagation slave", "mount --bind $d/sub $t", false},
		"bind mount by hand":     {"", "mount --bind $d/sub $t", false},
		"writer on a volume":     {private, "mount --bind $d/sub $t; exec 3>$t/log", true},
		"writer that stays":      {private, "trap '' TERM; exec 3>$d/log", true},
		"writer after umount -l": {private, "exec 3>$d/log; umount -l $d", true},
		"writer on a bound root": {slave, "mount --rbind $d/.. $t; exec 3>$t/data/log", true},
		"locked copy":            {"unshare -Urm", "true", true},
	} {
		for _, how := range []string{"stop", "force"} {
			t.Run(name+"/"+how, func(t *testing.T) {
				r := newRig(t, nil)
				fs, dir := sharedDisk(t, r)
				pid, ended := neighbour(t, dir, c.unshare, c.script)
				if fs.Name = "stop"; how == "force" {
					eventually(t, "force proves the release", func() bool { return Force(t.Context(), r.cfg, *r.journal.ActiveOps()[0]) == nil })
				} else if res := r.do(fs); !res.Succeeded() || res.Seen != lrmcore.DeviceFree {
					t.Fatalf("%+v", res)
				}
				if c.ends {
					<-ended
					return
				}
				table, err := os.ReadFile(fmt.Sprintf("/proc/%d/mountinfo", pid))
				if err != nil {
					t.Fatalf("the idle process has not survived: %v", err)
				}
				if strings.Contains(c.script, "tmpfs other") && !strings.Contains(string(table), "tmpfs other") {
					t.Error("another file system was unmounted")
				}
			})
		}
	}
}

func TestUserKeepsItsIdleVolumeWhileItEnds(t *testing.T) {
	r := newRig(t, nil)
	fs, dir := sharedDisk(t, r)
	saved := r.root + "/saved"
	neighbour(t, dir, "unshare -m", "touch $d/sub/db; mount --bind $d/sub $t; exec 3>$d/log; trap 'cp $t/db "+saved+"; exit' TERM; echo; while :; do sleep 0.05 3>&-; done")
	fs.Name, fs.Timeout = "stop", time.Minute
	if res := r.do(fs); !res.Succeeded() || unix.Access(saved, unix.F_OK) != nil {
		t.Errorf("it has not found its volume at TERM, or: %+v", res)
	}
}

func TestUnmountOfACopyDoesNotSpread(t *testing.T) {
	r := newRig(t, nil)
	fs, dir := sharedDisk(t, r)
	neighbour(t, dir, "unshare -m --propagation unchanged", `o=$d/../other; mkdir -p $o/inner; mount -t tmpfs inner $o/inner; touch $o/inner/file
mount --bind $d $t; mount --make-private $t; mount --rbind $o $t/sub`)
	if fs.Name = "stop"; r.do(fs).Seen != lrmcore.DeviceFree || unix.Access(dir+"/../other/inner/file", unix.F_OK) != nil {
		t.Error("the device is in use, or the host has lost another mount")
	}
}

func TestStopTellsOfABindMountThatItHasTaken(t *testing.T) {
	r := newRig(t, nil)
	fs, dir := sharedDisk(t, r)
	bind := fs
	bind.Resource, bind.Params = "bind", map[string]string{"device": dir + "/sub", "directory": t.TempDir(), "options": "bind"}
	r.do(bind)
	fs.Name = "stop"
	if res := r.do(fs); res.Seen != lrmcore.DeviceFree || !slices.Equal(res.AlsoStopped, []string{"bind"}) {
		t.Errorf("%+v", res)
	}
}
