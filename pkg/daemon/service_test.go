package daemon

import (
	"log/slog"
	"strings"
	"testing"
)

func TestDaemonDoesNotRunInsideAService(t *testing.T) {
	t.Setenv("QUORATE_SERVICE", "1f")
	dir := t.TempDir()
	err := Run(t.Context(), t.Context(), Options{ConfigDir: dir, StateDir: dir, RunDir: dir}, slog.New(slog.DiscardHandler))
	if err == nil || !strings.Contains(err.Error(), "systemctl start quorate") {
		t.Error(err)
	}
}
