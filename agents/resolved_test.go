package agents

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/sys/procfs"
)

func TestRouteOutlivesTheNameOfItsTable(t *testing.T) {
	routedPair(t)
	names, usual, before := filepath.Join(t.TempDir(), "rt_tables"), tableDirs, allRoutes(t)
	tableDirs = []string{names}
	t.Cleanup(func() { tableDirs = usual })
	r := newResource(t, "Route", "r", t.TempDir(), "destination=10.1.0.0/16;gateway=192.168.10.9;table=isp")
	for _, edited := range []string{"", "78 isp\n"} {
		must(t, os.WriteFile(names, []byte("77 isp\n"), 0o600))
		r.do(step{"start", 0})
		must(t, os.WriteFile(names, []byte(edited), 0o600))
		r.do(step{"monitor", 0}, step{"stop", 0})
		wantRoutes(t, before)
	}
}

func TestLVSStopsWhatItHasLoaded(t *testing.T) {
	needNetwork(t)
	file, rules := filepath.Join(t.TempDir(), "rules"), strings.ReplaceAll(articleRules, "; ", "\n")
	p := map[string]string{"file": file, "settings": "ignore"}
	for edited, valid := range map[string]int{"typo": 6, strings.ReplaceAll(rules, ".205", ".206"): 0} {
		must(t, os.WriteFile(file, []byte(rules), 0o600))
		life(t, "LVS", p, step{"start", 0})
		must(t, os.WriteFile(file, []byte(edited), 0o600))
		life(t, "LVS", p, step{"validate-all", valid}, step{"monitor", 0}, step{"stop", 0})
		life(t, "LVS", map[string]string{"rules": articleRules}, step{"monitor", 7})
	}
}

func TestSfexStopsWithoutItsDisk(t *testing.T) {
	p := map[string]string{"device": lockFile(t), "collision_timeout": "0"}
	life(t, "sfex", p, step{"start", 0})
	must(t, os.Remove(p["device"]))
	life(t, "sfex", p, step{"stop", 0}, step{"monitor", 7})
}

func TestApacheOutlivesAMistakeInItsFiles(t *testing.T) {
	dir, p := webServer(t)
	life(t, "apache", p, step{"start", 0})
	pid, err := pidOf(dir + "/run/apache.pid")
	must(t, err)
	p["envfiles"] = dir + "/mistyped"
	must(t, os.WriteFile(p["envfiles"], []byte(`LANG="C`), 0o600))
	life(t, "apache", p, step{"validate-all", 1}, step{"monitor", 0}, step{"stop", 0})
	wait(t, "the server is gone", func() bool { return !exists(fmt.Sprint("/proc/", pid)) || procfs.Ended(pid) })
}
