package guard

import (
	"os/exec"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"
)

// The end of a traced process is reported to its parent only after the tracer has seen it.
func TestGuardThatADebuggerHoldsIsReplaced(t *testing.T) {
	run := t.TempDir()
	g := startTest(t, Options{RunDir: run})
	waitFor(t, "a guard", func() bool { return lockHolder(run) != 0 })
	first := lockHolder(run)
	debugger := exec.Command("perl", "-e", `$|=1; for (glob "/proc/$ARGV[2]/task/*") { s|.*/||; syscall($ARGV[0]+0, $ARGV[1]+0, $_+0, 0, 0) == 0 or die } print "\n"; sleep 1000`,
		strconv.Itoa(unix.SYS_PTRACE), strconv.Itoa(unix.PTRACE_ATTACH), strconv.Itoa(first))
	t.Cleanup(func() { g.State.Goodbye(); g.Stop() })
	out, err := debugger.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := debugger.Start(); err != nil {
		t.Skipf("SKIPPED: perl cannot be started: %v", err)
	}
	t.Cleanup(func() { _, _ = debugger.Process.Kill(), debugger.Wait() })
	if _, err := out.Read(make([]byte, 1)); err != nil {
		t.Skip("SKIPPED: this account may not trace processes")
	}
	waitFor(t, "another guard", func() bool {
		pid := lockHolder(run)
		return pid != 0 && pid != first
	})
}
