package probe

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

func TestProcess(t *testing.T) {
	for _, form := range []string{"a) b%d", "a-name-that-the-kernel-cuts-%d"} {
		name := fmt.Sprintf(form, os.Getpid())
		file := filepath.Join(t.TempDir(), name)
		if err := os.Symlink("/bin/sleep", file); err != nil {
			t.Fatal(err)
		}
		becomes := func(state string, passes bool) {
			t.Helper()
			for end := time.Now().Add(time.Minute); (Process(name) == nil) != passes; time.Sleep(5 * time.Millisecond) {
				if time.Now().After(end) {
					t.Fatalf("%s, %s: %v", name, state, Process(name))
				}
			}
		}
		becomes("not started", false)
		c := exec.CommandContext(t.Context(), file, "600")
		if err := c.Start(); err != nil {
			t.Fatal(err)
		}
		becomes("running", true)
		if Process(name+"x") == nil || Process(name[:len(name)-1]) == nil {
			t.Errorf("a name that resembles %s passes", name)
		}
		for _, step := range []struct {
			signal syscall.Signal
			passes bool
		}{{syscall.SIGSTOP, false}, {syscall.SIGCONT, true}, {syscall.SIGKILL, false}} {
			if err := c.Process.Signal(step.signal); err != nil {
				t.Fatal(err)
			}
			becomes(step.signal.String(), step.passes)
			if err := Process(name); strings.Contains(fmt.Sprint(err), "stopped by a signal") != (step.signal == syscall.SIGSTOP) {
				t.Errorf("%s: %v", step.signal, err)
			}
		}
		_ = c.Wait() // it was killed
	}
}

func TestProcessThatKeepsEnding(t *testing.T) {
	name := fmt.Sprint("ends", os.Getpid())
	file := filepath.Join(t.TempDir(), name)
	if err := os.Symlink("/bin/sleep", file); err != nil {
		t.Fatal(err)
	}
	go func() {
		for exec.CommandContext(t.Context(), file, "0.3").Run() == nil {
		}
	}()
	for end := time.Now().Add(time.Minute); oldest(name) == 0; time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("it has not started")
		}
	}
	if Process(name) == nil {
		t.Error("it passes")
	}
}
