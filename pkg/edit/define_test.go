package edit

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestBareNamesOfHarmfulScriptsMeanBuiltInAgents(t *testing.T) {
	s := newSite(t)
	dir := filepath.Join(s.catalog.OCFRoot, "resource.d", "heartbeat")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	for typ, harm := range map[string]string{"Route": "own routes", "IPsrcaddr": "own routes", "portblock": "never unblocks"} {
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
			if warned := strings.Contains(strings.Join(c.Notes, " "), harm); e.Get("provider") != want || warned != (want == "heartbeat") {
				t.Errorf("%s: provider %s, notes %q", name, e.Get("provider"), c.Notes)
			}
		}
	}
}

func TestNewClonesAreInterleavedAndReplicasNotified(t *testing.T) {
	for _, row := range []struct {
		Definition
		notify string
	}{
		{Definition{Agent: "Dummy", Clone: true}, ""},
		{Definition{Agent: "Stateful", Promotable: true}, "true"},
		{Definition{Agent: "Stateful", Promotable: true, Group: "servers"}, "true"},
		{Definition{Agent: "Stateful", Promotable: true, Meta: []Pair{{"notify", "false"}}}, "false"},
	} {
		c, err := newSite(t).change(Add, "x", row.Definition)
		if err != nil {
			t.Fatal(err)
		}
		clone := c.ancestors("x")[0]
		if Value(clone, "meta_attributes", "interleave") != "true" || Value(clone, "meta_attributes", "notify") != row.notify {
			t.Errorf("%+v: the clone has %v", row.Definition, Pairs(clone, "meta_attributes"))
		}
	}
}

func TestAddWritesLongMigrationTimeouts(t *testing.T) {
	s := newSite(t)
	dir := filepath.Join(s.catalog.OCFRoot, "resource.d", "guests")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	const script = `#!/bin/sh
echo '<resource-agent name="vm"><parameters/><actions><action name="migrate_to" timeout="120s"/><action name="migrate_from" timeout="20s"/></actions></resource-agent>'`
	if err := os.WriteFile(filepath.Join(dir, "vm"), []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	c, err := s.change(Add, "x", Definition{Agent: "ocf:guests:vm"})
	if err != nil {
		t.Fatal(err)
	}
	e, _ := Find(c.Want, "x")
	timeouts := map[string]string{}
	for _, op := range e.First("operations").All("op") {
		timeouts[op.Get("name")] = op.Get("timeout")
	}
	if timeouts["migrate_to"] != "120s" || timeouts["migrate_from"] != "" {
		t.Errorf("timeouts %v", timeouts)
	}
}
