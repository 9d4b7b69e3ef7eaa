package fencing

import (
	"bufio"
	"io"
	"os/exec"
	"syscall"
	"testing"
)

func TestHelperInAnotherProcessGroupDiesWithItsAgent(t *testing.T) {
	agent := exec.Command("sh", "-c", "timeout 60 sh -c 'echo begun; sleep 30; echo switched off'; true")
	agent.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	pipe, err := agent.StdoutPipe()
	if err == nil {
		err = agent.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer agent.Wait()
	out := bufio.NewReader(pipe)
	if _, err := out.ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	if err := killSession(agent.Process.Pid); err != nil {
		t.Fatal(err)
	}
	if rest, _ := io.ReadAll(out); len(rest) > 0 {
		t.Errorf("the helper has %s", rest)
	}
}
