package lrm

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// A restart policy has given the container new processes, and systemd has killed their conmon.
func TestContainerIsFoundByItsID(t *testing.T) {
	if out, err := exec.Command("unshare", "-rm", "mount", "--bind", "/etc/hostname", "/etc/hostname").CombinedOutput(); err != nil {
		t.Skipf("SKIPPED: a container needs a mount namespace: %s", out)
	}
	r := newRig(t, nil)
	start := func(id string) (runs func() bool) {
		dir := r.root + "/" + id + "/userdata"
		inside := exec.Command("unshare", "-rm", "sh", "-ec", "mkdir -p $0; touch $0/hostname; mount --bind $0/hostname /etc/hostname; exec flock $0/lock sleep 1000", dir)
		inside.SysProcAttr = &unix.SysProcAttr{Setpgid: true}
		if err := inside.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _, _ = unix.Kill(-inside.Process.Pid, unix.SIGKILL), inside.Wait() })
		runs = func() bool { return exec.Command("flock", "-n", dir+"/lock", "true").Run() != nil }
		eventually(t, "the container runs", func() bool { _, err := os.Stat(dir + "/lock"); return err == nil && runs() })
		return runs
	}
	id := fmt.Sprintf("%064x", os.Getpid())
	own, other := start(id), start("f"+id[1:])
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	stop := Result{Op: Op{Resource: "u"}}
	if err := r.recordContainers(&stop.Op, nil, unitContainers{id, "1@1"}); err != nil {
		t.Fatal(err)
	}
	if r.endContained(ctx, &stop); own() || !other() || stop.RC != OK {
		t.Errorf("its container runs: %t, another: %t; the stop: %+v", own(), other(), stop)
	}
}

func TestRecordOfContainersIsRestored(t *testing.T) {
	r, op := newRig(t, nil), &Op{Resource: "u"}
	if err := errors.Join(r.recordContainers(op, nil, unitContainers{"1@1"}), os.RemoveAll(r.cfg.RunDir), r.Recording()); err != nil {
		t.Fatal(err)
	}
	if known := bare(r.cfg).containersOf(op); len(known) != 1 {
		t.Errorf("the guard finds %q", known)
	}
	if r.forgetContainers(op); r.Recording() != nil || len(r.containersOf(op)) > 0 {
		t.Errorf("after its end the record has %q", r.containersOf(op))
	}
}

func TestForceKillsTheContainerOfAnEmptyUnit(t *testing.T) {
	_, address := privateBus(t)
	r := newRig(t, func(c *Config) { c.SystemBus, c.SystemdDir = address, t.TempDir() })
	inside := exec.Command("sleep", "1000")
	if err := inside.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = inside.Process.Kill(), inside.Wait() })
	p, err := readStat(inside.Process.Pid)
	if err != nil {
		t.Fatal(err)
	}
	op := Op{Resource: "u", Class: "systemd", Type: "web", Timeout: time.Minute}
	// The guard has a manager of its own.
	if err := bare(r.cfg).recordContainers(&op, nil, unitContainers{p.identity()}); err != nil {
		t.Fatal(err)
	}
	if seen, how := r.observeUnit(t.Context(), &op); seen != Present {
		t.Errorf("before force: %v %s", seen, how)
	}
	r.killUnit(t.Context(), &op)
	eventually(t, "the container has ended", func() bool { return len(r.containersOf(&op).running()) == 0 })
}
