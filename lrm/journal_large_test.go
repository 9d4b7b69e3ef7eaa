package lrm

import (
	"fmt"
	"strings"
	"testing"
)

// A journal whose live content exceeds journalLimit is not rewritten at every line.
func TestLargeJournalIsRarelyRewritten(t *testing.T) {
	j, _, err := openJournal(JournalFile(t.TempDir()), "")
	if err != nil {
		t.Fatal(err)
	}
	defer j.close()
	rewrites, op := 0, Op{Params: map[string]string{"text": strings.Repeat("x", journalLimit/20)}}
	for i := range 60 {
		file := j.f
		if j.write(journalLine{Active: fmt.Sprint("r", i), Op: &op}); j.f != file {
			rewrites++
		}
	}
	if left, err := ReadJournal(j.file); err != nil || len(left) != 60 || rewrites > 2 {
		t.Errorf("%d resources after %d rewrites: %v", len(left), rewrites, err)
	}
}
