package agents

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/pkg/sys/shell"
)

func TestStopDoesNotWaitForAHungSyncScript(t *testing.T) {
	hang := filepath.Join(t.TempDir(), "hang")
	must(t, os.WriteFile(hang, nil, 0o644))
	must(t, copyToPeers(t.Context(), "while [ -e "+shell.Quote(hang)+" ]; do sleep 0.1; done"))
}
