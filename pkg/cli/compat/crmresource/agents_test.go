package crmresource

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// The fence agents that the daemon finds are those that clients are told of: crmsh lets
// nobody configure a device whose agent has no metadata.
func TestFenceAgentsOfPath(t *testing.T) {
	dir := t.TempDir()
	agent := "#!/bin/sh\nread line; test \"$line\" = action=metadata && echo '<resource-agent name=\"fence_mine\"/>'\n"
	if err := os.WriteFile(filepath.Join(dir, "fence_mine"), []byte(agent), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	for _, c := range []struct {
		args, out string
		code      int
	}{
		{"--list-agents stonith", "fence_mine\n", 0},
		{"--show-metadata stonith:fence_mine", "<resource-agent name=\"fence_mine\"/>\n", 0},
		{"--show-metadata stonith:fence_none", "", exitcode.NoSuchObject},
	} {
		var out, errs bytes.Buffer
		env := &cli.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &errs}
		if code := cli.Run(env, New(env), strings.Fields(c.args)); code != c.code || !strings.Contains(out.String(), c.out) {
			t.Errorf("%s: exit code %d, %q, %q", c.args, code, out.String(), errs.String())
		}
	}
}
