package layers

import (
	"go/build"
	"io/fs"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/quorate/quorate/"

// layers go from the bottom up. A package imports only from its own layer and those below.
// A name stands for a directory and all below it, with "/*" only for what is below it; the
// longest match counts.
var layers = []struct{ name, packages string }{
	{"system", "pkg/sys pkg/finding"},
	{"formats and drivers", "cib lrm/cgroup lrm/complaint pkg/auth/mask pkg/auth/secrets pkg/config/diag pkg/config/hacf pkg/config/haresources pkg/config/options pkg/fencing pkg/lvs/ipvs pkg/postgres pkg/probe pkg/sys/halog"},
	{"engines", "agents ccm lrm pengine pkg/fencing/devices"},
	{"node", "pkg/node pkg/daemon/guard pkg/migrate/h2c"},
	{"subjects", "pkg/alert pkg/auth pkg/client pkg/config pkg/edit pkg/health pkg/lvs pkg/migrate pkg/postgres/operate pkg/postgres/overview pkg/postgres/survey pkg/postgres/takeover"},
	{"services", "pkg/cli pkg/console pkg/daemon pkg/lvs/director pkg/lvs/mon pkg/postgres/supervisor"},
	{"commands", "pkg/cli/* pkg/migrate/importfile pkg/migrate/pcmkimport"},
	{"test tools", "pkg/test lrm/cgroup/cgrouptest pengine/oraclefuzz"},
	{"programs", "cmd docs pkg/cli/program"},
}

// cores do no I/O, so that the simulator can run them. These are all that they may import
// from this module.
var cores = map[string]string{
	"ccm/agree":           "",
	"lrm/lrmcore":         "agents cib lrm/cgroup lrm/counters pkg/fencing",
	"pengine":             "cib cib/register",
	"pkg/postgres":        "",
	"pkg/node/attrd":      "",
	"pkg/node/claim":      "",
	"pkg/node/exclusion":  "agents ccm/agree cib lrm/lrmcore pengine pkg/fencing/devices pkg/node/claim",
	"pkg/node/controller": "agents ccm cib cib/register lrm lrm/lrmcore pengine pkg/fencing pkg/fencing/devices pkg/node/exclusion pkg/sys/version",
	"pkg/node/nodecore":   "ccm ccm/agree cib cib/register lrm/lrmcore pengine pkg/fencing pkg/finding pkg/node/attrd pkg/node/claim pkg/node/controller pkg/node/exclusion pkg/sys/exitcode pkg/sys/version",
}

var system = []string{"net", "net/http", "os", "os/exec", "syscall", "golang.org/x/sys/unix"}

func layerOf(pkg string) int {
	layer, longest := -1, 0
	for i, l := range layers {
		for dir := range strings.FieldsSeq(l.packages) {
			if (pkg == dir || strings.HasPrefix(pkg, strings.TrimSuffix(dir, "/*")+"/")) && len(dir) > longest {
				layer, longest = i, len(dir)
			}
		}
	}
	return layer
}

// imports returns the imports of each package, without those of its tests.
func imports(t *testing.T) map[string][]string {
	const root = "../../../"
	all := map[string][]string{}
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.IsDir() || path == root {
			return err
		}
		if d.Name() == "testdata" || strings.HasPrefix(d.Name(), ".") {
			return fs.SkipDir
		}
		if p, err := build.ImportDir(path, 0); err == nil {
			all[strings.TrimPrefix(path, root)] = p.Imports
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestImports(t *testing.T) {
	all := imports(t)
	for pkg, paths := range all {
		if layerOf(pkg) < 0 {
			t.Errorf("%s is in no layer: add it to layers and to docs/dev/architecture.md", pkg)
			continue
		}
		allowed, core := cores[pkg]
		for _, path := range paths {
			switch other, ours := strings.CutPrefix(path, module); {
			case ours && layerOf(other) > layerOf(pkg):
				t.Errorf("%s (%s) imports %s (%s)", pkg, layers[layerOf(pkg)].name, other, layers[layerOf(other)].name)
			case core && (slices.Contains(system, path) || ours && !slices.Contains(strings.Fields(allowed), other)):
				t.Errorf("the core %s imports %s", pkg, other)
			}
		}
	}
	for pkg := range cores {
		if len(all[pkg]) == 0 {
			t.Errorf("the core %s was not found", pkg)
		}
	}
	for _, shell := range []string{"pkg/daemon", "pkg/test/sim"} {
		if !slices.Contains(all[shell], module+"pkg/node/nodecore") {
			t.Errorf("%s does not run the node core", shell)
		}
	}
}

// TestLinks keeps heavy libraries out of the node core and of programs that only talk to the daemon.
func TestLinks(t *testing.T) {
	const cobra, pflag = "github.com/spf13/cobra", "github.com/spf13/pflag"
	for pkg, unwanted := range map[string][]string{
		"pkg/node/nodecore": {cobra, pflag},
		"pkg/client":        {cobra, pflag, "github.com/go-sql-driver/mysql", "github.com/lib/pq", "github.com/google/nftables"},
	} {
		out, err := exec.Command("go", "list", "-deps", module+pkg).Output()
		linked := strings.Fields(string(out))
		if err != nil || !slices.Contains(linked, module+"cib") {
			t.Fatalf("go list -deps %s: %v\n%s", pkg, err, out)
		}
		for _, library := range unwanted {
			if slices.Contains(linked, library) {
				t.Errorf("%s links %s", pkg, library)
			}
		}
	}
}
