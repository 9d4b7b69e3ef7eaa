package daemon

import (
	"os"
	"path/filepath"
	"testing"
)

func TestNewProgramMustRun(t *testing.T) {
	whole, err := os.ReadFile("/bin/true")
	if err != nil {
		t.Fatal(err)
	}
	truncated := filepath.Join(t.TempDir(), "quorate")
	if err := os.WriteFile(truncated, whole[:2000], 0o755); err != nil {
		t.Fatal(err)
	}
	for file, runs := range map[string]bool{"/bin/true": true, truncated: false, truncated + ".gone": false} {
		if err := tryProgram(t.Context(), file); (err == nil) != runs {
			t.Errorf("%s: %v", file, err)
		}
	}
}
