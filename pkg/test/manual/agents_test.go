package manual

import (
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/alert/cibalert"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat/ocftest"
)

// install writes a program that any account may run.
func install(t *testing.T, text string) string {
	t.Helper()
	dir := t.TempDir()
	file := filepath.Join(dir, "program")
	for _, err := range []error{os.Chmod(filepath.Dir(dir), 0o755), os.Chmod(dir, 0o755), os.WriteFile(file, []byte(text), 0o755)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	return file
}

// worker installs the example agent, and returns it with a function that calls it for the resource "trial".
func worker(t *testing.T) (agent string, call func(action, program string) int) {
	agent = install(t, readFile(t, "../../../docs/examples/worker"))
	t.Setenv("HA_RSCTMP", t.TempDir())
	call = func(action, program string) int {
		c := exec.Command(agent, action)
		c.Env = append(os.Environ(), "OCF_RESOURCE_INSTANCE=trial", "OCF_RESKEY_program="+program)
		_ = c.Run() // the code is -1 if it could not run
		return c.ProcessState.ExitCode()
	}
	t.Cleanup(func() { call("stop", "") })
	return agent, call
}

func TestExampleAgentPassesOCFTester(t *testing.T) {
	agent, _ := worker(t)
	var out strings.Builder
	args := []string{"-n", "trial", "-o", "program=" + install(t, "#!/bin/sh\nexec sleep 600\n"), agent}
	if code := ocftest.Run(&cli.Env{Stdout: &out, Stderr: &out}, args); code != 0 {
		t.Errorf("ocf-tester exits with %d:\n%s", code, &out)
	}
}

// TestExampleAgentKeepsTheRules checks what docs/writing-agents.md demands and ocf-tester cannot see.
func TestExampleAgentKeepsTheRules(t *testing.T) {
	_, call := worker(t)
	slow := install(t, "#!/bin/sh\ntrap 'sleep 0.5; touch \"$0.ended\"; exit' TERM\nwhile :; do sleep 0.1; done\n")
	for _, step := range []struct {
		action, program string
		want            int
	}{
		{"monitor", "/nonexistent", 7}, {"start", "/nonexistent", 5}, {"stop", "/nonexistent", 0},
		{"start", "relative", 6}, {"stop", "relative", 0},
		{"start", install(t, "#!/bin/sh\n"), 1}, {"stop", slow, 0},
		{"start", slow, 0}, {"stop", slow, 0},
	} {
		if got := call(step.action, step.program); got != step.want {
			t.Fatalf("%s with program=%s exits with %d, want %d", step.action, step.program, got, step.want)
		}
	}
	if _, err := os.Stat(slow + ".ended"); err != nil {
		t.Errorf("the stop did not wait for the program: %v", err)
	}
}

// TestExampleAlert runs the agent of docs/alerts.md with the configuration given there.
func TestExampleAlert(t *testing.T) {
	page := readFile(t, "../../../docs/alerts.md")
	block := func(language string) string {
		_, text, _ := strings.Cut(page, "```"+language+"\n")
		text, _, _ = strings.Cut(text, "```")
		return text
	}
	log := filepath.Join(t.TempDir(), "log")
	alerts := strings.NewReplacer("/usr/local/bin/log-alert", install(t, block("sh")), "/var/log/cluster-alerts", log).Replace(block("xml"))
	root, err := cib.ParseText("<cib><configuration>"+alerts+"</configuration></cib>", "alerts.md")
	if err != nil {
		t.Fatal(err)
	}
	agents, remarks := cibalert.Parse(root)
	if len(remarks) > 0 {
		t.Error(remarks)
	}
	runner := cibalert.NewRunner(cibalert.Config{Logger: slog.Default(), Credential: func() (*syscall.Credential, error) { return nil, nil }})
	runner.Configure(agents)
	runner.Send(t.Context(), cibalert.Event{Kind: cibalert.Resource, Time: time.Date(2026, 3, 2, 11, 36, 17, 0, time.UTC), Node: "n1", Resource: "db", Task: "start", Desc: "ok"})
	const want = "2026-03-02 11:36:17 resource n1: db start ok\n"
	for end := time.Now().Add(cibalert.DefaultTimeout); ; time.Sleep(10 * time.Millisecond) {
		got, _ := os.ReadFile(log) // it does not exist at first
		if string(got) == want {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("the agent wrote %q, want %q", got, want)
		}
	}
}
