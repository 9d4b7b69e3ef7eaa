package mon

import (
	"os"
	"path/filepath"
	"testing"
)

func TestHistoryIsPlain(t *testing.T) {
	file := filepath.Join(t.TempDir(), "history")
	if err := appendLines(file, []string{"a\x1b[2J\nforged", "b"}); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(file); string(got) != "a [2J forged\nb\n" {
		t.Errorf("%q, %v", got, err)
	}
}
