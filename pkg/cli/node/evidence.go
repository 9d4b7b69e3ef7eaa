package node

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"

	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/internal/evidence"
)

// saveEvidence saves that the other half of a pair is down, if an older daemon, which hands no
// evidence over itself, says so. discard undoes it.
func saveEvidence(ctx context.Context, c *client.Client, runDir string, old *client.Status) (discard func(), err error) {
	file, view := evidence.File(runDir), old.View
	if _, err := os.Stat(file); !errors.Is(err, fs.ErrNotExist) || !view.Quorum || !view.Apart || os.Getenv(client.EnvServer) != "" {
		return func() {}, nil
	}
	discard = func() { os.Remove(file) }
	doc, err := c.Document(ctx)
	if err != nil {
		return discard, err
	}
	var known fencing.History
	for _, state := range doc.First("status").All("node_state") {
		if name := state.Get("uname"); slices.Contains(view.Lost, name) && state.Get("in_ccm") == "false" && state.Get("expected") == "down" {
			known.SetDown(name, view.Instance.Number)
		}
	}
	return discard, evidence.Write(runDir, &known)
}
