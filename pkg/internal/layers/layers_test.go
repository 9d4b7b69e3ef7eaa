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
// longest match counts. The first three are the leaves.
var layers = []struct{ name, packages string }{
	{"support", "lrm/cgroup lrm/complaint lrm/counters pkg/atomicfile pkg/boltfile pkg/diag pkg/echo pkg/lazyre pkg/memlock pkg/paths pkg/pidfile pkg/realtime pkg/secrets pkg/version pkg/internal/bounded pkg/internal/crowd pkg/internal/exitcode pkg/internal/finding pkg/internal/firewall pkg/internal/mask pkg/internal/options pkg/internal/plain pkg/internal/runnable pkg/internal/scsikey pkg/internal/secretstore"},
	{"formats and drivers", "cib pkg/check pkg/fencing pkg/hacf pkg/haresources pkg/ipvs pkg/ldirectord pkg/moncf pkg/internal/cibmask"},
	{"engines", "agents ccm lrm pengine pkg/fencing/devices"},
	{"node", "pkg/accounts pkg/alert pkg/attrd pkg/authkeys pkg/controller pkg/guard pkg/h2c pkg/halog pkg/history pkg/member pkg/peinput pkg/transition pkg/v1 pkg/internal/claim pkg/internal/departed pkg/internal/evidence pkg/internal/exclusion pkg/internal/limits pkg/internal/neighbour pkg/internal/netwatch pkg/internal/nodecore"},
	{"API", "pkg/client pkg/internal/access pkg/internal/admin pkg/internal/visit"},
	{"operations", "pkg/internal/agentmeta pkg/internal/clusterfile pkg/internal/configcheck pkg/internal/doctor pkg/internal/edit pkg/internal/events pkg/internal/explain pkg/internal/hazard pkg/internal/health pkg/internal/loss pkg/internal/lvs pkg/internal/lvshealth pkg/internal/lvsimport pkg/internal/metrics pkg/internal/notify pkg/internal/onchange pkg/internal/plan pkg/internal/readiness"},
	{"services", "pkg/cli pkg/console pkg/daemon pkg/director pkg/mon pkg/internal/apiserver"},
	{"commands", "pkg/cli/*"},
	{"test tools", "pengine/oraclefuzz pkg/campaign pkg/clients pkg/demo pkg/e2e pkg/lab pkg/labrun pkg/seedrow pkg/sim pkg/internal/labcluster pkg/internal/layers pkg/internal/manual pkg/internal/packaging pkg/internal/rack pkg/internal/released pkg/internal/testreport pkg/internal/workload"},
	{"programs", "cmd docs pkg/cli/program"},
}

// cores do no I/O, so that the simulator can run them. These are all that they may import
// from this module.
var cores = map[string]string{
	"ccm/agree":              "",
	"lrm/core":               "agents lrm/cgroup lrm/counters pkg/fencing pkg/lazyre",
	"pengine":                "cib",
	"pkg/attrd":              "",
	"pkg/transition":         "pengine",
	"pkg/internal/exclusion": "agents ccm/agree cib lrm pengine pkg/fencing/devices pkg/internal/claim",
	"pkg/internal/claim":     "",
	"pkg/controller/amend":   "pengine pkg/internal/exclusion",
	"pkg/controller":         "agents ccm cib lrm pengine pkg/controller/amend pkg/fencing pkg/fencing/devices pkg/internal/exclusion pkg/transition pkg/version",
	"pkg/internal/nodecore":  "ccm ccm/agree cib lrm pengine pkg/attrd pkg/controller pkg/fencing pkg/internal/claim pkg/internal/exclusion pkg/internal/exitcode pkg/internal/finding pkg/member pkg/version",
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
			t.Errorf("%s is in no layer: add it to layers and to docs/architecture.md", pkg)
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

// TestLinks keeps heavy libraries out of the node core and of programs that only talk to the daemon.
func TestLinks(t *testing.T) {
	const cobra, pflag = "github.com/spf13/cobra", "github.com/spf13/pflag"
	for pkg, unwanted := range map[string][]string{
		"pkg/internal/nodecore": {cobra, pflag},
		"pkg/client":            {cobra, pflag, "github.com/go-sql-driver/mysql", "github.com/lib/pq", "github.com/google/nftables"},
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
