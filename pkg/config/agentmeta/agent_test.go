package agentmeta

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/agents"
)

func TestCatalogFollowsTheFile(t *testing.T) {
	c, name := &Catalog{OCFRoot: t.TempDir()}, Name{"ocf", "site", "db"}
	if _, err := c.Load(t.Context(), name); !errors.Is(err, ErrMissing) {
		t.Fatal(err)
	}
	file := c.program(name)
	for _, param := range []string{"old", "renamed"} {
		script := "#!/bin/sh\necho >>$0.calls\necho '<resource-agent><parameters><parameter name=\"" + param + "\"/></parameters></resource-agent>'\n"
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(script), 0o755)); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if a, err := c.Load(t.Context(), name); err != nil || a.Param(param) == nil {
				t.Fatalf("%+v, %v", a, err)
			}
		}
	}
	if calls, _ := os.ReadFile(file + ".calls"); len(calls) != 2 {
		t.Errorf("the agent was asked %d times", len(calls))
	}
}

func FuzzParse(f *testing.F) {
	for _, s := range agents.All() {
		if a, err := Parse(s.Agent.MetaData()); err != nil || len(a.Actions) == 0 {
			f.Errorf("%s: %+v, %v", s.Type, a, err)
		}
		f.Add(s.Agent.MetaData())
	}
	f.Fuzz(func(t *testing.T, text string) {
		if a, err := Parse(text); (a == nil) == (err == nil) {
			t.Errorf("%+v, %v", a, err)
		}
	})
}
