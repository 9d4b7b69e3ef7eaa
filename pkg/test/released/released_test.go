package released

import (
	"errors"
	"os"
	"os/exec"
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
