package agents

import (
	"os"
	"path/filepath"
	"testing"
)

func TestStopDoesNotWaitForAHungSyncScript(t *testing.T) {
	hang := filepath.Join(t.TempDir(), "hang")
	must(t, os.WriteFile(hang, nil, 0o644))
	must(t, copyToPeers(t.Context(), "while [ -e "+shellQuote(hang)+" ]; do sleep 0.1; done"))
}
