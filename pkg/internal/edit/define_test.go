package edit

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestRouteAgentsAreBuiltIn(t *testing.T) {
	s := newSite(t)
	dir := filepath.Join(s.catalog.OCFRoot, "resource.d", "heartbeat")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, typ := range []string{"Route", "IPsrcaddr"} {
		script := "#!/bin/sh\necho '<resource-agent name=\"" + typ + "\"><parameters/><actions/></resource-agent>'\n"
		if err := os.WriteFile(filepath.Join(dir, typ), []byte(script), 0o755); err != nil {
			t.Fatal(err)
		}
		for name, want := range map[string]string{typ: "quorate", "ocf:quorate:" + typ: "quorate", "ocf:heartbeat:" + typ: "heartbeat"} {
			c, err := s.change(Add, "x", Definition{Agent: name})
			if err != nil {
				t.Fatal(err)
			}
			e, _ := Find(c.Want, "x")
			if warned := strings.Contains(strings.Join(c.Notes, " "), "own routes"); e.Get("provider") != want || warned != (want == "heartbeat") {
				t.Errorf("%s: provider %s, notes %q", name, e.Get("provider"), c.Notes)
			}
		}
	}
}
