package lrm

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// containerByHand starts a stand-in for conmon and its container, and returns a function that tells whether that runs.
// The stand-in runs the shell command then when the container has ended, with the container's command as $run.
func (r *rig) containerByHand(t *testing.T, name, then string) (runs func() bool) {
	if out, err := exec.Command("unshare", "-rm", "true").CombinedOutput(); err != nil {
		t.Skipf("SKIPPED: a container needs a mount namespace: %s", out)
	}
	if err := os.Symlink("/bin/sh", r.root+"/conmon"); err != nil {
		t.Fatal(err)
	}
	lock := r.root + "/lock"
	conmon := exec.Command(r.root+"/conmon", "-c", "run='unshare -rm flock "+lock+" sleep 1000'; $run; "+then, "-u", "0123", "-n", name)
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
		name, stop string
		startedAs  string // a suffix that the container's name had at its start
		podman     string // lists the store; $name is the resource's container
		ends       bool
	}{
		{"stop", "exit 0", "", "echo 0123 $name", true},
		{"cleanup", "! mkdir $0.failed", "", "echo 0123 $name", true},
		{"other", "exit 0", "2", "echo 0123 ${name}2", false},
		{"renamedTo", "exit 0", "-new", "echo 0123 $name", true},
		{"renamedAway", "exit 0", "", "echo 0123 $name-old", true},
		{"otherStore", "exit 0", "", "echo 4567 $name", false},
		{"runOpts", "exit 0", "-opts", "echo 0123 $name-opts", true},
		{"noList", "exit 0", "", "exit 125", true},
	} {
		t.Run(row.name, func(t *testing.T) {
			tools, name := t.TempDir(), fmt.Sprint(row.name, os.Getpid())
			if err := os.WriteFile(tools+"/podman", []byte("#!/bin/sh\nname="+name+"\n"+row.podman), 0o755); err != nil {
				t.Fatal(err)
			}
			r := newRig(t, func(c *Config) { c.ToolsDir = tools })
			r.script("podman", `case $1 in start) ;; stop) `+row.stop+`;; *) exit 7;; esac`)
			params := map[string]string{"name": name, "run_opts": "--rm --name " + name + "-opts"}
			do := func(action string) Result {
				return r.do(Op{Resource: "db", Class: "ocf", Provider: "test", Type: "podman", Name: action, Timeout: time.Minute, Params: params})
			}
			do("start")
			runs := r.containerByHand(t, name+row.startedAs, ":")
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

// conmon is too slow to apply the restart policy within the stop.
func TestLateConmonIsKilled(t *testing.T) {
	r, name := newRig(t, nil), fmt.Sprint("late", os.Getpid())
	r.containerByHand(t, name, "sleep 1000; $run; :")
	c := container(func(conmon int) bool { _, startedAs := watchedBy(conmon); return startedAs == name })
	kill(c.processes())
	eventually(t, "the container has ended", func() bool { return len(c.processes()) == 0 })
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	c.awaitRestart(ctx)
	eventually(t, "conmon has ended", func() bool { return len(c.family()) == 0 })
}

func TestContainerWithARestartPolicy(t *testing.T) {
	for _, row := range []struct {
		name, kill, policy string
		stops              bool
	}{
		{"told", "touch $mark", "while sleep 0.3; [ ! -e $mark ]; do $run; done", true},
		{"once", "exit 125", "sleep 0.3; $run; :", true},
		{"always", "exit 125", "while sleep 0.3; do $run; done", false},
	} {
		t.Run(row.name, func(t *testing.T) {
			tools, name := t.TempDir(), fmt.Sprint(row.name, os.Getpid())
			mark := "mark=" + tools + "/killed; "
			if err := os.WriteFile(tools+"/podman", []byte("#!/bin/sh\n"+mark+`case "$*" in ps*) echo 0123 `+name+";; stop*0123) "+row.kill+";; esac"), 0o755); err != nil {
				t.Fatal(err)
			}
			r := newRig(t, func(c *Config) { c.ToolsDir = tools })
			r.script("podman", `case $1 in start|stop) ;; *) exit 7;; esac`)
			op := Op{Resource: name, Class: "ocf", Provider: "test", Type: "podman", Name: "start", Timeout: time.Minute}
			r.do(op)
			r.containerByHand(t, name, mark+row.policy)
			if op.Name = "stop"; !row.stops {
				op.Timeout = 2 * time.Second
			}
			if res := r.do(op); res.Succeeded() != row.stops {
				t.Errorf("the stop: %+v", res)
			}
			if left := r.containerOf(t.Context(), &op).awaitRestart(t.Context()); row.stops && len(left) > 0 {
				t.Errorf("the container runs again: %v", left)
			}
		})
	}
}
