package fencing

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
)

func TestAgentEndsWithItsCaller(t *testing.T) {
	if os.Getenv("FENCE_TEST_PIPE") != "" {
		_, err := Ask(t.Context(), "fence_slow", "reboot", nil)
		t.Fatalf("the agent has not killed its caller: %v", err)
	}
	dir := t.TempDir()
	pipe := filepath.Join(dir, "pipe")
	const script = "#!/bin/sh\nexec >$FENCE_TEST_PIPE\necho begun; kill -9 $PPID; sleep 10 >/dev/null; echo off\n"
	if err := os.WriteFile(filepath.Join(dir, "fence_slow"), []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	said, err := os.OpenFile(pipe, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer said.Close()
	caller := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	caller.Env = append(os.Environ(), "FENCE_TEST_PIPE="+pipe, "PATH="+dir+":"+os.Getenv("PATH"))
	out, _ := caller.CombinedOutput() // it is killed
	if text, err := io.ReadAll(said); err != nil || string(text) != "begun\n" {
		t.Errorf("the agent wrote %q, %v; its caller: %s", text, err, out)
	}
}
