package released

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestLastReleaseBuilds(t *testing.T) {
	path, err := Last.Binary(t.Context())
	if errors.Is(err, ErrNoHistory) && os.Getenv("CI") == "" {
		t.Skip("SKIPPED:", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command(path, "--version").Output(); err != nil || !strings.Contains(string(out), Last.Commit[:7]) {
		t.Errorf("its version is %q: %v", out, err)
	}
}

// TestReleasedExampleCompiles builds the Go example of the last release against this tree.
func TestReleasedExampleCompiles(t *testing.T) {
	src, err := Last.source(t.Context())
	if errors.Is(err, ErrNoHistory) && os.Getenv("CI") == "" {
		t.Skip("SKIPPED:", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	// A file that is named on the command line takes its imports from the current module.
	if _, err := run(t.Context(), ".", "go", "build", "-o", os.DevNull, filepath.Join(src, "docs/examples/other_state/main.go")); err != nil {
		t.Error(err)
	}
}
