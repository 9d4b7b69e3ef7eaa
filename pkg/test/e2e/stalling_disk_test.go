package e2e

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// stallingDisk is a block device with an empty ext4 whose writes can be held up. It is
// a loop device whose image lies on a file system that can be frozen. Only descriptors
// keep the two alive, so nothing is left even if the test is killed.
type stallingDisk struct {
	t      *testing.T
	device string
	store  *os.File
}

// newStallingDisk makes a disk that lasts until the test ends.
func newStallingDisk(t *testing.T) *stallingDisk {
	t.Helper()
	below := loopWithExt4(t, filepath.Join(t.TempDir(), "store"), 64<<20)
	config, err := unix.Fsopen("ext4", unix.FSOPEN_CLOEXEC)
	must(t, err)
	defer unix.Close(config)
	must(t, errors.Join(unix.FsconfigSetString(config, "source", below), unix.FsconfigCreate(config)))
	mount, err := unix.Fsmount(config, unix.FSMOUNT_CLOEXEC, 0)
	must(t, err)
	store := os.NewFile(uintptr(mount), "store")
	t.Cleanup(func() { store.Close() })
	return &stallingDisk{t, loopWithExt4(t, fmt.Sprintf("/proc/self/fd/%d/image", mount), 32<<20), store}
}

// loopWithExt4 makes an image and returns its device, which goes with its last user.
func loopWithExt4(t *testing.T, path string, size int64) string {
	t.Helper()
	control, err := os.OpenFile("/dev/loop-control", os.O_RDWR, 0)
	if err != nil {
		t.Skipf("SKIPPED: loop devices are needed: %v", err)
	}
	defer control.Close()
	image, err := os.Create(path)
	must(t, err)
	defer image.Close()
	must(t, image.Truncate(size))
	for {
		number, err := unix.IoctlRetInt(int(control.Fd()), unix.LOOP_CTL_GET_FREE)
		must(t, err)
		loop, err := os.OpenFile(fmt.Sprint("/dev/loop", number), os.O_RDWR, 0)
		must(t, err)
		t.Cleanup(func() { loop.Close() })
		err = unix.IoctlLoopConfigure(int(loop.Fd()), &unix.LoopConfig{Fd: uint32(image.Fd()), Info: unix.LoopInfo64{Flags: unix.LO_FLAGS_AUTOCLEAR}})
		if errors.Is(err, unix.EBUSY) {
			loop.Close()
			continue // another program was quicker
		}
		must(t, err)
		if out, err := exec.Command("mkfs.ext4", "-q", "-E", "nodiscard,lazy_itable_init=0", loop.Name()).CombinedOutput(); err != nil {
			t.Fatalf("mkfs.ext4: %v: %s", err, out)
		}
		return loop.Name()
	}
}

// stall holds up all writes until resume is called, at the latest when the test ends.
func (d *stallingDisk) stall() (resume func()) {
	d.t.Helper()
	// A process of its own thaws the store also after the death of this one.
	cmd := exec.Command("sh", "-c", "fsfreeze -f /proc/self/fd/3/ || exit; trap '' PIPE; echo frozen; read _; fsfreeze -u /proc/self/fd/3/")
	var complaints strings.Builder
	cmd.ExtraFiles, cmd.Stderr, cmd.SysProcAttr = []*os.File{d.store}, &complaints, &syscall.SysProcAttr{Setsid: true}
	in, err := cmd.StdinPipe()
	must(d.t, err)
	out, err := cmd.StdoutPipe()
	must(d.t, err)
	must(d.t, cmd.Start())
	resume = sync.OnceFunc(func() {
		in.Close()
		if err := cmd.Wait(); err != nil {
			d.t.Errorf("fsfreeze: %v: %s", err, &complaints)
		}
	})
	d.t.Cleanup(resume)
	_, err = bufio.NewReader(out).ReadString('\n')
	must(d.t, err)
	return resume
}

// writes returns how many sectors have been written, and how many writes are under way.
func (d *stallingDisk) writes() (sectors, pending uint64, err error) {
	sys := "/sys/block/" + filepath.Base(d.device)
	var skip uint64
	// In this order a write that ends between the two is still seen.
	inflight, err1 := os.ReadFile(sys + "/inflight")
	stat, err2 := os.ReadFile(sys + "/stat")
	_, err3 := fmt.Sscan(string(inflight), &skip, &pending)
	_, err4 := fmt.Sscan(string(stat), &skip, &skip, &skip, &skip, &skip, &skip, &sectors)
	return sectors, pending, errors.Join(err1, err2, err3, err4)
}
