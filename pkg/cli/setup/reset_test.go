package setup

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/sys/paths"
)

func TestRemovedMachineIsSetUpAgain(t *testing.T) {
	defer func(config, state string) { paths.Config, paths.State = config, state }(paths.Config, paths.State)
	dir, state := t.TempDir(), t.TempDir()
	paths.Config, paths.State = dir, state
	t.Setenv("KEY", strings.Repeat("0123456789", 4))
	t.Setenv("OTHER", strings.Repeat("0123456789", 5))
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	run := func(store string) {
		must(os.MkdirAll(store, 0o700))
		must(os.WriteFile(filepath.Join(store, "cluster.db"), []byte("state"), 0o600))
	}
	kept := func(pattern ...string) int {
		found, _ := filepath.Glob(filepath.Join(pattern...))
		return len(found)
	}
	asNode, asArbiter := threeNodes+"authkey: env://KEY", "nodes: {b: 10.0.0.2, c: 10.0.0.3}\narbiter: a=10.0.0.1\ninterface: lo\nauthkey: env://OTHER"
	_, first := initFile(t, dir, asNode)
	untouched := func(file, refusal string, args ...string) {
		t.Helper()
		out, files := initFile(t, dir, file, args...)
		if files != first || kept(state, "cluster.db") != 1 || (out.Error == "") != (refusal == "") || !strings.Contains(out.Error, refusal) {
			t.Fatalf("%s\nwant %q: %+v\n%s", file, refusal, out, files)
		}
	}
	run(state)
	untouched(asArbiter, "while it is a member")
	must(adminapi.SetRemoved(state, true))
	untouched(asNode, "")
	untouched(asArbiter, "", "--dry-run")
	untouched("nodes: {b: 10.0.0.2, c: 10.0.0.3}", "none of the nodes")

	socket := health.ArbiterSocket(filepath.Join(dir, "run"))
	must(os.MkdirAll(filepath.Dir(socket), 0o700))
	daemon, err := net.Listen("unix", socket)
	must(err)
	untouched(asArbiter, "a daemon runs", "--reset")
	must(daemon.Close())

	for _, changed := range []bool{true, false} {
		out, files := initFile(t, dir, asArbiter)
		if out.Changed != changed || !out.Arbiter || !strings.Contains(files, "arbiter a\n") || !strings.Contains(files, os.Getenv("OTHER")) ||
			kept(dir, "*.former-*") != 2 || kept(state, "former-*", "cluster.db") != 1 || kept(state, "cluster.db") != 0 || !adminapi.WasAdded(state) {
			t.Fatalf("%+v\n%s", out, files)
		}
	}

	// The arbiter is removed while it is down, and the file has no key.
	run(filepath.Join(state, "arbiter"))
	if out, _ := initFile(t, dir, threeNodes); !strings.Contains(out.Error, "--reset") {
		t.Errorf("%+v", out)
	}
	out, files := initFile(t, dir, threeNodes, "--reset")
	if !out.Changed || !strings.Contains(files, "node a\n") || !strings.Contains(files, os.Getenv("OTHER")) || kept(state, "former-*", "arbiter", "cluster.db") != 1 || kept(state, "former-*") != 2 {
		t.Errorf("%+v\n%s", out, files)
	}
}
