package program

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestGuardKeepsItsLogClosed(t *testing.T) {
	const inside = "QUORATE_TEST_GUARD_LOG"
	if os.Getenv(inside) != "" {
		log := guardLog(os.Stderr)
		stdout, _ := os.Readlink("/proc/self/fd/1")
		stderr, _ := os.Readlink("/proc/self/fd/2")
		fmt.Fprintln(log, stdout, stderr)
		return
	}
	file, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	guard := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	guard.Env, guard.Stdout, guard.Stderr = append(os.Environ(), inside+"=1"), file, file
	if err := guard.Run(); err != nil {
		t.Fatal(err)
	}
	fmt.Fprintln(file, "the daemon's line")
	if got, _ := os.ReadFile(file.Name()); string(got) != "/dev/null /dev/null\nthe daemon's line\n" {
		t.Errorf("the log is %q", got)
	}
}
