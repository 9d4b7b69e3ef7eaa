package lrm

import (
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// containerByHand starts a stand-in for conmon and its container, and returns a function that tells whether that runs.
func (r *rig) containerByHand(t *testing.T, name string) (runs func() bool) {
	if out, err := exec.Command("unshare", "-rm", "true").CombinedOutput(); err != nil {
		t.Skipf("SKIPPED: a container needs a mount namespace: %s", out)
	}
	if err := os.Symlink("/bin/sh", r.root+"/conmon"); err != nil {
		t.Fatal(err)
	}
	lock := r.root + "/lock"
	conmon := exec.Command(r.root+"/conmon", "-c", "unshare -rm flock "+lock+" sleep 1000; :", "-n", name)
	conmon.SysProcAttr = &unix.SysProcAttr{Setpgid: true}
	if err := conmon.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = unix.Kill(-conmon.Process.Pid, unix.SIGKILL), conmon.Wait() })
	runs = func() bool { return exec.Command("flock", "-n", lock, "true").Run() != nil }
	eventually(t, "the container runs", runs)
	return runs
}

// The container was restarted by hand, so it is not among the processes that the start has launched.
func TestContainerThatItsAgentDoesNotSee(t *testing.T) {
	for _, row := range []struct {
		name, stop  string
		other, ends bool
	}{
		{"stop", "exit 0", false, true},
		{"cleanup", "! mkdir $0.failed", false, true},
		{"other", "exit 0", true, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			r, name := newRig(t, nil), fmt.Sprint(row.name, os.Getpid())
			r.script("podman", `case $1 in start) ;; stop) `+row.stop+`;; *) exit 7;; esac`)
			params := map[string]string{"name": name}
			if row.other {
				params["name"] += "2"
			}
			do := func(action string) Result {
				return r.do(Op{Resource: "db", Class: "ocf", Provider: "test", Type: "podman", Name: action, Timeout: time.Minute, Params: params})
			}
			do("start")
			runs := r.containerByHand(t, name)
			if res := do("stop"); !res.Succeeded() {
				r.Forget("db")
				do("monitor")
			}
			if ended := !runs(); ended != row.ends || len(r.Active()) > 0 {
				t.Errorf("the container has ended: %t; active: %v", ended, r.Active())
			}
		})
	}
}
