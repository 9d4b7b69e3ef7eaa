package daemon

import (
	"os"
	"os/exec"
	"testing"

	"golang.org/x/sys/unix"
)

func TestOutOfDescriptors(t *testing.T) {
	const child = "QUORATE_TEST_LOW_LIMIT"
	if os.Getenv(child) == "" { // the limit would hit the other tests
		cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		cmd.Env = append(os.Environ(), child+"=1")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return
	}
	for limit, want := range map[uint64]bool{agentDescriptors: true, 256: false} {
		if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: limit, Max: 256}); err != nil {
			t.Fatal(err)
		}
		if got := outOfDescriptors(); got != want {
			t.Errorf("with a limit of %d: %t", limit, got)
		}
	}
}
