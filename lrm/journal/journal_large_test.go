package journal

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/lrm/lrmcore"
)

// A journal whose live content exceeds sizeLimit is not rewritten at every line.
func TestLargeJournalIsRarelyRewritten(t *testing.T) {
	j, _, err := Open(File(t.TempDir()), "")
	if err != nil {
		t.Fatal(err)
	}
	defer j.Close()
	rewrites, op := 0, lrmcore.Op{Params: map[string]string{"text": strings.Repeat("x", sizeLimit/20)}}
	for i := range 60 {
		file := j.f
		if j.Write(Line{Active: fmt.Sprint("r", i), Op: &op}); j.f != file {
			rewrites++
		}
	}
	if left, err := Read(j.file); err != nil || len(left) != 60 || rewrites > 2 {
		t.Errorf("%d resources after %d rewrites: %v", len(left), rewrites, err)
	}
}
