package released

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
)

const (
	module  = "github.com/quorate/quorate"
	apidiff = "golang.org/x/exp/cmd/apidiff@v0.0.0-20261211212107-2c960c75c82f"
)

// TestAPI fails when Go code that compiles against a release might not compile
// against this tree. Run it with -count=1: the test cache does not see what apidiff reads.
func TestAPI(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short; it compiles the module for each release")
	}
	export := func(dir, path string) error {
		_, err := run(t.Context(), dir, "go", "run", apidiff, "-m", "-w", path, module)
		return err
	}
	current := filepath.Join(t.TempDir(), "api")
	exportCurrent := sync.OnceValue(func() error { return export("../../..", current) })
	for _, r := range All {
		t.Run(r.Name, func(t *testing.T) {
			src, err := r.source(t.Context())
			if errors.Is(err, ErrNoHistory) && os.Getenv("CI") == "" {
				t.Skip("SKIPPED:", err)
			}
			if err != nil {
				t.Fatal(err)
			}
			old, err := r.cached("api-"+runtime.Version(), func(path string) error { return export(src, path) })
			if err := errors.Join(err, exportCurrent()); err != nil {
				t.Fatal(err)
			}
			changes, err := run(t.Context(), ".", "go", "run", apidiff, "-m", "-incompatible", old, current)
			if err != nil {
				t.Fatal(err)
			}
			if changes = withoutAliases(changes); changes != "" {
				t.Errorf("incompatible changes of the exported API since %.7s:\n%s", r.Commit, changes)
			}
		})
	}
}
