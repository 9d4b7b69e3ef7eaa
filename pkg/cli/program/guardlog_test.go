package program

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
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

func TestGuardOutlivesTheReaderOfItsLog(t *testing.T) {
	const inside = "QUORATE_TEST_GUARD_PIPE"
	if os.Getenv(inside) != "" {
		log := newPromptLog(guardLog(os.Stderr))
		for range 3 {
			fmt.Fprintf(log, "%200000s\n", "more than a pipe holds")
		}
		log.Close(time.Second)
		return
	}
	for _, reader := range []string{"hangs", "has ended"} {
		r, w, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		defer w.Close()
		if reader == "has ended" {
			r.Close()
		}
		guard := exec.Command(os.Args[0], "-test.timeout=1m", "-test.run=^"+t.Name()+"$")
		guard.Env, guard.Stderr = append(os.Environ(), inside+"=1"), w
		if err := guard.Run(); err != nil {
			t.Errorf("the reader %s: %v", reader, err)
		}
	}
}
