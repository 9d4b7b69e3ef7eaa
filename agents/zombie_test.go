package agents

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/sys/procfs"
)

func TestProcessLivesOnWithoutItsMainThread(t *testing.T) {
	const program = `import ctypes, threading, time
threading.Thread(target=time.sleep, args=(100,)).start()
ctypes.CDLL(None).pthread_exit(None)`
	c := exec.Command("/usr/bin/python3", "-c", program)
	c.Dir = t.TempDir()
	if err := c.Start(); err != nil {
		t.Skipf("SKIPPED: a program with threads is needed: %v", err)
	}
	defer func() { _, _ = c.Process.Kill(), c.Wait() }()
	pid := c.Process.Pid
	mainEnded := func() bool {
		return strings.HasPrefix(procfs.Status(pid, "State"), "Z")
	}
	if !until(t.Context(), time.Minute, 10*time.Millisecond, mainEnded) {
		t.Fatal("its main thread does not end")
	}
	if procfs.Ended(pid) || !slices.ContainsFunc(usersOf(c.Dir), func(u user) bool { return u.pid == pid }) {
		t.Errorf("taken for ended: %t; users of its directory: %v", procfs.Ended(pid), usersOf(c.Dir))
	}
	if _ = c.Process.Kill(); !until(t.Context(), time.Minute, 10*time.Millisecond, func() bool { return procfs.Ended(pid) }) {
		t.Error("it counts as running after it was killed")
	}
}

func TestThreadWithItsOwnDirectoryIsAUser(t *testing.T) {
	const program = `import ctypes, os, sys, threading, time
def serve():
    ctypes.CDLL(None).unshare(0x200) # CLONE_FS
    os.chdir(sys.argv[1])
    time.sleep(100)
threading.Thread(target=serve).start()`
	dir := t.TempDir()
	c := exec.Command("/usr/bin/python3", "-c", program, dir)
	if err := c.Start(); err != nil {
		t.Skipf("SKIPPED: a program with threads is needed: %v", err)
	}
	defer func() { _, _ = c.Process.Kill(), c.Wait() }()
	found := func() bool {
		return slices.ContainsFunc(usersOf(dir), func(u user) bool { return u.pid == c.Process.Pid })
	}
	if !until(t.Context(), time.Minute, 10*time.Millisecond, found) {
		t.Error("it is not found")
	}
}
