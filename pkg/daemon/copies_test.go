package daemon

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
)

func TestDamagedCopiesAreBounded(t *testing.T) {
	path := filepath.Join(t.TempDir(), "history.db")
	copyOf := func(day int) string { return fmt.Sprintf("%s.damaged-200101%02dT000000Z", path, day) }
	for day := 1; day <= 25; day++ {
		if err := errors.Join(os.WriteFile(copyOf(day), nil, 0o600), os.WriteFile(path, nil, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	setAside(path, errors.New("damaged"), "it is begun again", slog.New(slog.DiscardHandler))
	left, _ := filepath.Glob(path + "*")
	if len(left) != maxCopies || left[0] != copyOf(1) || left[maxCopies-2] != copyOf(25) {
		t.Error(left)
	}
}
