package peinput

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// Large and small inputs share one series: each replaces the other when it wraps around.
func TestLargeInputIsGzip(t *testing.T) {
	var options strings.Builder
	for i := range 5000 {
		fmt.Fprintf(&options, `<nvpair id="p%[1]d" name="p%[1]d" value="1"/>`, i)
	}
	dir, roots := t.TempDir(), map[string]*cib.Element{".bz2": document(t, ""), ".gz": document(t, options.String())}
	for _, ext := range []string{".bz2", ".gz", ".bz2"} {
		path, err := NewStore(dir).Save(Input, roots[ext], time.Unix(1700000000, 0), 1)
		files, _ := filepath.Glob(filepath.Join(dir, "pe-input-*"))
		if err != nil || filepath.Ext(path) != ext || !slices.Equal(files, []string{path}) {
			t.Fatal(path, files, err)
		}
		if again, _, err := cib.ReadFile(path); err != nil || !cib.Equal(again.First("configuration"), roots[ext].First("configuration")) {
			t.Errorf("%s does not read back: %v", path, err)
		}
	}
}
