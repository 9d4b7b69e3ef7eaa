package lrm

import (
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// The container was restarted by hand, so it is not among the processes that the start has launched.
func TestCleanupHidesNoContainer(t *testing.T) {
	r := newRig(t, nil)
	r.script("podman", `case $1 in start) ;; stop) ! mkdir `+r.root+`/stopped;; *) exit 7;; esac`)
	name := fmt.Sprint("test", os.Getpid())
	do := func(action string) Result {
		return r.do(Op{Resource: "db", Class: "ocf", Provider: "test", Type: "podman", Name: action, Timeout: 3 * time.Second, Params: map[string]string{"name": name}})
	}
	do("start")
	if err := os.Symlink("/bin/sh", r.root+"/conmon"); err != nil {
		t.Fatal(err)
	}
	conmon := exec.Command(r.root+"/conmon", "-c", "sleep 1000; :", "-n", name)
	conmon.SysProcAttr = &unix.SysProcAttr{Setpgid: true}
	if err := conmon.Start(); err != nil {
		t.Fatal(err)
	}
	end := func() { _, _ = unix.Kill(-conmon.Process.Pid, unix.SIGKILL), conmon.Wait() }
	defer end()
	eventually(t, "the container runs", func() bool {
		return len(containerOf(&Op{Resource: name, Class: "ocf", Type: "podman"})) == 1
	})
	do("stop")
	r.Forget("db")
	if res := do("monitor"); res.RC != ErrGeneric {
		t.Errorf("with the container: %+v", res)
	}
	end()
	r.Forget("db")
	if res := do("monitor"); res.RC != NotRunning {
		t.Errorf("without it: %+v", res)
	}
}
