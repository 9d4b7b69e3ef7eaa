package source

import (
	"fmt"
	"io"
	"path/filepath"
	"sync"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
)

func TestParallelEditsOfAFileAllCount(t *testing.T) {
	file := filepath.Join(t.TempDir(), "cib.xml")
	if err := cib.SaveFile(file, cib.Empty("pacemaker-3.9")); err != nil {
		t.Fatal(err)
	}
	t.Setenv("CIB_file", file)
	env := &cli.Env{Stdout: io.Discard, Stderr: io.Discard}
	const editors = 20
	var wg sync.WaitGroup
	for i := range editors {
		wg.Go(func() {
			node := cib.New("node", "id", fmt.Sprint(i+1), "uname", fmt.Sprint("n", i))
			if err := Edit(t.Context(), env, cib.Op{Verb: cib.VerbCreate, Scope: "nodes", XML: node}); err != nil {
				t.Error(err)
			}
			for range 20 {
				if _, err := Load(t.Context(), env, Source{}); err != nil {
					t.Errorf("a query during an edit: %v", err)
				}
			}
		})
	}
	wg.Wait()
	root, _, err := cib.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if n := len(root.Path("configuration", "nodes").Children); n != editors {
		t.Errorf("%d of %d edits are in the file", n, editors)
	}
}
