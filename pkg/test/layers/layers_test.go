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
	{"support", "lrm/cgroup lrm/complaint lrm/counters pkg/sys/atomicfile pkg/sys/boltfile pkg/config/diag pkg/sys/echo pkg/sys/lazyre pkg/sys/memlock pkg/sys/paths pkg/sys/pidfile pkg/sys/realtime pkg/auth/secrets pkg/sys/version pkg/sys/bounded pkg/sys/crowd pkg/sys/exitcode pkg/finding pkg/health/firewall pkg/auth/mask pkg/config/options pkg/sys/plain pkg/sys/runnable pkg/fencing/scsikey pkg/auth/secretstore"},
	{"formats and drivers", "cib pkg/probe pkg/fencing pkg/config/hacf pkg/config/haresources pkg/lvs/ipvs pkg/lvs/ldirectord pkg/lvs/moncf pkg/auth/cibmask"},
	{"engines", "agents ccm lrm pengine pkg/fencing/devices"},
	{"node", "pkg/auth/accounts pkg/alert/cibalert pkg/node/attrd pkg/config/authkeys pkg/node/controller pkg/daemon/guard pkg/migrate/h2c pkg/sys/halog pkg/config/history pkg/node/member pkg/daemon/peinput pkg/node/transition pkg/node/v1 pkg/node/claim pkg/daemon/departed pkg/daemon/evidence pkg/node/exclusion pkg/config/limits pkg/daemon/neighbour pkg/daemon/netwatch pkg/node/nodecore"},
	{"API", "pkg/client pkg/auth/access pkg/client/admin pkg/auth/visit"},
	{"operations", "pkg/config/agentmeta pkg/edit/clusterfile pkg/config/configcheck pkg/health/doctor pkg/edit pkg/health/events pkg/health/explain pkg/edit/hazard pkg/health pkg/health/loss pkg/lvs pkg/lvs/lvshealth pkg/migrate/lvsimport pkg/health/metrics pkg/alert pkg/alert/notify pkg/config/plan pkg/health/readiness"},
	{"services", "pkg/cli pkg/console pkg/daemon pkg/lvs/director pkg/lvs/mon pkg/daemon/apiserver"},
	{"commands", "pkg/cli/*"},
	{"test tools", "pengine/oraclefuzz pkg/test/campaign pkg/test/clients pkg/test/demo pkg/test/e2e pkg/test/lab pkg/test/labrun pkg/test/seedrow pkg/test/sim pkg/test/labcluster pkg/test/layers pkg/test/manual pkg/sys/packaging pkg/test/rack pkg/test/released pkg/test/testreport pkg/test/workload"},
	{"programs", "cmd docs pkg/cli/program"},
}

// cores do no I/O, so that the simulator can run them. These are all that they may import
// from this module.
var cores = map[string]string{
	"ccm/agree":                 "",
	"lrm/lrmcore":               "agents lrm/cgroup lrm/counters pkg/fencing pkg/sys/lazyre",
	"pengine":                   "cib",
	"pkg/node/attrd":            "",
	"pkg/node/transition":       "pengine",
	"pkg/node/exclusion":        "agents ccm/agree cib lrm pengine pkg/fencing/devices pkg/node/claim",
	"pkg/node/claim":            "",
	"pkg/node/controller/amend": "pengine pkg/node/exclusion",
	"pkg/node/controller":       "agents ccm cib lrm pengine pkg/node/controller/amend pkg/fencing pkg/fencing/devices pkg/node/exclusion pkg/node/transition pkg/sys/version",
	"pkg/node/nodecore":         "ccm ccm/agree cib lrm pengine pkg/node/attrd pkg/node/controller pkg/fencing pkg/node/claim pkg/node/exclusion pkg/sys/exitcode pkg/finding pkg/node/member pkg/sys/version",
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
