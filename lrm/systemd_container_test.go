package lrm

import (
	"os/exec"
	"testing"
	"time"
)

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
	op := Op{Resource: "u", Class: "systemd", Type: "web", Timeout: time.Minute, Contained: []string{p.identity()}}
	if seen, how := r.observeUnit(t.Context(), &op); seen != Present {
		t.Errorf("before force: %v %s", seen, how)
	}
	r.killUnit(t.Context(), &op)
	eventually(t, "the container has ended", func() bool { return len(op.contained()) == 0 })
}
