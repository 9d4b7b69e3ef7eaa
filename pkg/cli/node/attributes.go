package node

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/attrd"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/controller"
	"github.com/quorate/quorate/pkg/internal/nodecore"
)

// saveAttributes saves the transient attributes of an older daemon, which hands none
// over itself, for the program that replaces it. Such a daemon does not tell which are
// private, so only those in the status are saved. discard undoes it.
func saveAttributes(ctx context.Context, c *client.Client, runDir, node string) (discard func(), err error) {
	file := filepath.Join(runDir, nodecore.AttributesFile)
	if _, err := os.Stat(file); !errors.Is(err, fs.ErrNotExist) {
		return func() {}, nil
	}
	discard = func() { os.Remove(file) }
	doc, err := c.Document(ctx)
	if err != nil {
		return discard, err
	}
	saved := nodecore.Attributes{Written: map[string]string{}}
	for _, state := range doc.First("status").All("node_state") {
		if attrs := state.First("transient_attributes"); attrs != nil && state.Get("uname") == node {
			attrs.Walk(func(e *cib.Element) bool {
				if e.Name == "nvpair" {
					saved.Written[e.Get("name")] = e.Get("value")
				}
				return true
			})
		}
	}
	managed, err := c.Do(ctx, &client.Request{Verb: client.VerbAttrs})
	if err != nil {
		return discard, err
	}
	for _, a := range managed.Attrs {
		if value, written := saved.Written[a.Name]; written && !controller.IsFailure(a.Name) {
			saved.Managed = append(saved.Managed, attrd.Attribute{Name: a.Name, Value: value})
		}
	}
	b, err := json.Marshal(saved)
	if err != nil {
		return discard, err
	}
	return discard, os.WriteFile(file, b, 0o600)
}
