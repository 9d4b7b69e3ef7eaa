package lrm

import (
	"bytes"
	"os/exec"
	"testing"
)

func TestEnvironmentIsFoundWhileAProgramLoads(t *testing.T) {
	const again = `exec sh -c "$AGAIN"`
	cmd := exec.Command("sh", "-c", again)
	cmd.Env = []string{"AGAIN=" + again, "PATH=" + agentPath}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = cmd.Process.Kill(), cmd.Wait() }()
	const reads = 3000
	missed := 0
	for range reads {
		if !bytes.Contains(environOf(cmd.Process.Pid), []byte("AGAIN=")) {
			missed++
		}
	}
	if missed > reads/100 { // a busy machine can hold the process up for longer than execPatience
		t.Errorf("%d of %d reads found no environment", missed, reads)
	}
}
