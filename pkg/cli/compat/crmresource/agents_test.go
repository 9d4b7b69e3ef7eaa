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

func TestShortNameIsListedOnce(t *testing.T) {
	root := t.TempDir()
	t.Setenv("OCF_ROOT", root)
	defer func(dir string) { heartbeatDir = dir }(heartbeatDir)
	heartbeatDir = filepath.Join(root, "ha.d")
	for dir, names := range map[string]string{"resource.d/heartbeat": "IPaddr2 Xinetd", "resource.d/pacemaker": "ping",
		"resource.d/quorate": "IPaddr2 Track ping portblock", "ha.d": "IPaddr2 mine portblock xinetd"} {
		if err := os.MkdirAll(filepath.Join(root, dir), 0o755); err != nil {
			t.Fatal(err)
		}
		for name := range strings.FieldsSeq(names) {
			if err := os.WriteFile(filepath.Join(root, dir, name), nil, 0o755); err != nil {
				t.Fatal(err)
			}
		}
	}
	for spec, want := range map[string]string{"ocf:heartbeat": "IPaddr2 Xinetd", "ocf:pacemaker": "ping", "ocf:quorate": "Track portblock", "heartbeat": "mine"} {
		standard, provider, _ := strings.Cut(spec, ":")
		if got := strings.Join(agentsOf(t.Context(), standard, provider), " "); got != want {
			t.Errorf("%s lists %q, want %q", spec, got, want)
		}
	}
}
