package agents

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

// free reports whether the device of that name proves a release.
func free(name string) bool {
	dev, ok := DeviceOf(map[string]string{"device": name})
	return ok && dev.Free() == nil
}

func TestMountedImageIsNeverFree(t *testing.T) {
	ownMounts(t)
	for name, hide := range map[string]func(t *testing.T, image, other string) (string, error){
		"symbolic link": func(_ *testing.T, image, other string) (string, error) { return other, os.Symlink(image, other) },
		"hard link":     func(_ *testing.T, image, other string) (string, error) { return other, os.Link(image, other) },
		"deleted":       func(_ *testing.T, image, _ string) (string, error) { return image, os.Remove(image) },
		"renamed":       func(_ *testing.T, image, _ string) (string, error) { return image, os.Rename(image, image+".old") },
		"new name":      func(_ *testing.T, image, other string) (string, error) { return other, os.Rename(image, other) },
		"replaced": func(_ *testing.T, image, other string) (string, error) {
			return image, errors.Join(os.WriteFile(other, nil, 0o600), os.Rename(other, image))
		},
		"empty sysfs": func(t *testing.T, image, _ string) (string, error) {
			t.Cleanup(func() { _ = unix.Unmount("/sys/block", unix.MNT_DETACH) })
			return image, unix.Mount("tmpfs", "/sys/block", "tmpfs", 0, "")
		},
	} {
		t.Run(name, func(t *testing.T) {
			files, dir := t.TempDir(), t.TempDir()
			image := filepath.Join(files, "image")
			if out, err := exec.Command("sh", "-c", `truncate -s 4M "$1" && mkfs.ext4 -q "$1" && mount -o loop "$1" "$2"`, "sh", image, dir).CombinedOutput(); err != nil {
				t.Skipf("SKIPPED: no image can be mounted: %v: %s", err, out)
			}
			t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) })
			device, err := hide(t, image, filepath.Join(files, "other"))
			must(t, err)
			if free(device) {
				t.Error("it is free")
			}
		})
	}
}

// A FUSE driver mounts an image without a loop device.
func TestImageWithAWriterIsNotFree(t *testing.T) {
	image := filepath.Join(t.TempDir(), "image")
	writer, err := os.Create(image)
	must(t, err)
	if free(image) {
		t.Error("it is free while it is open for writing")
	}
	must(t, writer.Close())
	if !free(image) {
		t.Error("it is not free without a writer")
	}
}

func TestUserOfAPropagatedMountIsFound(t *testing.T) {
	ownMounts(t)
	top := t.TempDir()
	if out, err := exec.Command("sh", "-ec", `mount -t tmpfs top "$1"; mount --make-shared "$1"; cd "$1"; mkdir -p a/data b other
mount --bind a b; mount -t tmpfs data b/data; mount --bind b/data other`, "sh", top).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	t.Cleanup(func() { _ = unix.Unmount(top, unix.MNT_DETACH) })
	for dir, want := range map[string]bool{"a/data": true, "other": false, "a": false} {
		idle := exec.Command("sleep", "100")
		idle.Dir = filepath.Join(top, dir)
		must(t, idle.Start())
		if users := usersOf(filepath.Join(top, "b/data")); len(users) > 0 != want {
			t.Errorf("with a process in %s the users are %v", dir, users)
		}
		must(t, idle.Process.Kill())
		_ = idle.Wait() // it was killed
	}
}

func TestUserInAnotherMountNamespaceIsFound(t *testing.T) {
	ownMounts(t)
	dir := t.TempDir()
	must(t, unix.Mount("data", dir, "tmpfs", 0, ""))
	t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) })
	for before, want := range map[string]bool{"true": true, `mount -t tmpfs other "$1"`: false} {
		job := exec.Command("unshare", "-m", "sh", "-ec", before+`; cd "$1"; echo; exec sleep 100`, "sh", dir)
		ready, err := job.StdoutPipe()
		must(t, err)
		must(t, job.Start())
		_, err = ready.Read(make([]byte, 1))
		must(t, err)
		if users := usersOf(dir); len(users) > 0 != want {
			t.Errorf("after %s the users are %v", before, users)
		}
		must(t, job.Process.Kill())
		_ = job.Wait() // it was killed
	}
}

func TestDeviceOfATagIsWhatIsMounted(t *testing.T) {
	ownMounts(t)
	image, dir := filepath.Join(t.TempDir(), "image"), t.TempDir()
	if out, err := exec.Command("sh", "-c", `truncate -s 4M "$1" && mkfs.ext4 -q "$1" && mount -o loop "$1" "$2"`, "sh", image, dir).CombinedOutput(); err != nil {
		t.Skipf("SKIPPED: no image can be mounted: %v: %s", err, out)
	}
	t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) })
	for _, params := range []map[string]string{{"device": "UUID=no-link", "directory": dir + "/"}, {"1": "-L no-link", "2": dir}} {
		if dev, ok := DeviceOf(params); !ok || !errors.Is(dev.Free(), ErrDeviceBusy) {
			t.Errorf("%v: device %q, known: %t", params, dev.Path(), ok)
		}
	}
}

func TestUnmountWaitsForTheStopOfAnotherResource(t *testing.T) {
	ownMounts(t)
	dir := t.TempDir()
	must(t, unix.Mount("data", dir, "tmpfs", 0, ""))
	t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) })
	service := exec.Command("sleep", "100")
	service.Dir = dir
	must(t, service.Start())
	stop := exec.Command("cat")
	stop.Dir = dir
	input, err := stop.StdinPipe()
	must(t, err)
	startAsStop(t, stop)
	go func() { _, _ = service.Wait(), input.Close() }() // the stop ends after the unmount has killed the service
	life(t, "Filesystem", map[string]string{"device": "data", "directory": dir, "fstype": "tmpfs"}, step{"stop", 0})
	if err := stop.Wait(); err != nil {
		t.Errorf("the other stop: %v", err)
	}
}
