package layers

import (
	"go/build"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/quorate/quorate/"

// layers go from the bottom up. A package imports only from its own layer and those below.
// A name stands for a directory and all below it; the longest match counts.
var layers = []struct{ name, packages string }{
	{"support", "pkg/atomicfile pkg/boltfile pkg/diag pkg/echo pkg/lazyre pkg/memlock pkg/paths pkg/pidfile pkg/realtime pkg/secrets pkg/version pkg/internal/bounded pkg/internal/crowd pkg/internal/mask pkg/internal/plain pkg/internal/secretstore"},
	{"formats and drivers", "cib pkg/check pkg/fencing pkg/hacf pkg/haresources pkg/internal/cibmask pkg/ipvs pkg/ldirectord pkg/moncf"},
	{"engines", "agents ccm lrm pengine pkg/fencing/devices"},
	{"node and commands", "pkg pengine/oraclefuzz"},
	{"test tools", "pkg/campaign pkg/demo pkg/lab pkg/labrun pkg/sim pkg/internal/rack pkg/internal/released pkg/internal/workload"},
	{"programs", "cmd docs"},
}

// cores do no I/O, so that the simulator can run them. These are all that they may import
// from this module.
var cores = map[string]string{
	"ccm/agree":              "",
	"pengine":                "cib",
	"pkg/attrd":              "",
	"pkg/transition":         "pengine",
	"pkg/internal/exclusion": "agents ccm/agree cib lrm pengine pkg/fencing/devices",
	"pkg/controller":         "agents ccm cib lrm pengine pkg/fencing pkg/fencing/devices pkg/internal/exclusion pkg/internal/lvshealth pkg/transition pkg/version",
	"pkg/internal/nodecore":  "ccm ccm/agree cib lrm pkg/attrd pkg/controller pkg/fencing pkg/internal/exclusion pkg/member pkg/version",
}

var system = []string{"net", "net/http", "os", "os/exec", "syscall", "golang.org/x/sys/unix"}

func layerOf(pkg string) int {
	layer, longest := -1, 0
	for i, l := range layers {
		for dir := range strings.FieldsSeq(l.packages) {
			if strings.HasPrefix(pkg+"/", dir+"/") && len(dir) > longest {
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
			t.Errorf("%s is in no layer", pkg)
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
	for _, shell := range []string{"pkg/daemon", "pkg/sim"} {
		if !slices.Contains(all[shell], module+"pkg/internal/nodecore") {
			t.Errorf("%s does not run the node core", shell)
		}
	}
}
