package lrm

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"
)

func TestWorkersAreFoundByTheSessionOfThePidFile(t *testing.T) {
	if _, err := os.Stat("/proc/self/autogroup"); err != nil {
		t.Skip("SKIPPED: the kernel has no autogroups")
	}
	for _, c := range []struct {
		name, shell string
		found       int
	}{{"as after su", "exit", 1}, {"beside a login shell", "wait", 0}} {
		t.Run(c.name, func(t *testing.T) {
			r := newRig(t, nil)
			dir := t.TempDir()
			cmd := exec.Command("sh", "-c", "sleep 1000 & sleep 1000 & echo $! >pid; "+c.shell)
			cmd.Dir, cmd.SysProcAttr = dir, &syscall.SysProcAttr{Setsid: true}
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			defer func() { _, _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL), cmd.Wait() }()
			file := filepath.Join(dir, "pid")
			eventually(t, "the program is launched", func() bool { return pidIn(file) > 0 && alive(cmd.Process.Pid) == (c.shell == "wait") })
			start := op("anything", "start")
			start.Params = map[string]string{"pidfile": file}
			r.noteDetached(&start)
			main := pidIn(file)
			_ = syscall.Kill(main, syscall.SIGKILL)
			eventually(t, "process "+strconv.Itoa(main)+" has ended", func() bool { return !alive(main) })
			if found := r.processesOf(start.Resource); len(found) != c.found {
				t.Errorf("found %v, want %d", found, c.found)
			}
		})
	}
}

func TestStartOfAnythingHasItsOwnSession(t *testing.T) {
	if _, err := os.Stat("/proc/self/autogroup"); err != nil {
		t.Skip("SKIPPED: the kernel has no autogroups")
	}
	r := newRig(t, nil)
	r.script("anything", "[ $1 = start ] || exit 0; env -i sleep 1000 >/dev/null 2>&1 & echo $! >"+r.run+"/pid")
	r.do(op("anything", "start"))
	if got, want := r.detachedGroups("r1"), autogroupOf(r.pid()); len(got) != 1 || got[0] != want {
		t.Errorf("recorded %q, want %q", got, want)
	}
	if r.do(op("anything", "stop")); alive(r.pid()) || len(r.detachedGroups("r1")) > 0 {
		t.Error("the stop has left the process or the record")
	}
}

func TestProbeMarksWhatThePidFileNames(t *testing.T) {
	for age, want := range map[time.Duration]int{0: 2, time.Hour: 0} {
		r := newRig(t, nil)
		cmd := exec.Command("sh", "-c", "sleep 1000 & echo $$ >pid; wait")
		cmd.Dir, cmd.SysProcAttr = t.TempDir(), &syscall.SysProcAttr{Setpgid: true}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _, _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL), cmd.Wait() })
		file := filepath.Join(cmd.Dir, "pid")
		eventually(t, "the program is launched", func() bool { return pidIn(file) > 0 })
		if err := os.Chtimes(file, time.Time{}, time.Now().Add(-age)); err != nil {
			t.Fatal(err)
		}
		r.script("anything", "exit 0")
		probe := op("anything", "monitor")
		probe.Params = map[string]string{"pidfile": file}
		r.do(probe)
		if found := r.processesOf(probe.Resource); len(found) != want {
			t.Errorf("with a pid file of age %v: found %v, want %d", age, found, want)
		}
	}
}
