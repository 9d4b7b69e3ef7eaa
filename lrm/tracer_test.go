package lrm

import (
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"
)

func TestForceEndsTheDebuggerOfADeadProcess(t *testing.T) {
	r := newRig(t, nil)
	// The child asks to be traced, and its parent never waits for it.
	debugger := exec.Command("perl", "-e", `unless (fork) { syscall($ARGV[0]+0, 0, 0, 0, 0) == 0 or die; open F, ">pid"; print F $$; close F } sleep 1000`, strconv.Itoa(unix.SYS_PTRACE))
	debugger.Dir = t.TempDir()
	if err := debugger.Start(); err != nil {
		t.Skipf("SKIPPED: perl cannot be started: %v", err)
	}
	t.Cleanup(func() { _, _ = debugger.Process.Kill(), debugger.Wait() })
	var service procStat
	eventually(t, "the service is traced", func() bool {
		service, _ = readStat(pidIn(filepath.Join(debugger.Dir, "pid")))
		return service.pid > 0
	})
	eventually(t, "the debugger is killed", func() bool {
		r.killFound("a", []procStat{service})
		p, _ := readStat(debugger.Process.Pid)
		return p.state == "Z"
	})
}
