package atomicfile

import (
	"bytes"
	"fmt"
	"path/filepath"
	"sync"
	"testing"
)

// TestOnce: of several that make a file at once, all get what one has made.
func TestOnce(t *testing.T) {
	file := filepath.Join(t.TempDir(), "key")
	got := make([][]byte, 8)
	var wg sync.WaitGroup
	for i := range got {
		wg.Go(func() {
			b, err := Once(file, 0o600, func() ([]byte, error) { return fmt.Append(nil, i), nil })
			if err != nil {
				t.Error(err)
			}
			got[i] = b
		})
	}
	wg.Wait()
	for _, b := range got {
		if len(b) == 0 || !bytes.Equal(b, got[0]) {
			t.Fatalf("they got %q", got)
		}
	}
}
