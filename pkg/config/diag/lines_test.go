package diag

import (
	"strings"
	"testing"
)

func TestReadLines(t *testing.T) {
	for file, refusedAt := range map[string]int{
		"\ufeffnode büro\r\n":          0,
		"# B\xfcro\nnode a # \xd6\xd0": 0,
		"node a\rnode b\xfcro\r":       2,
		"\xff\xfe#\x00\n\x00a\x00":     1,
		"\xfe\xff\x00#\x00\n\x00a":     1,
		"#\x00\n\x00a\x00":             2,
	} {
		lines, refusal := ReadLines("f", file, BeforeComment)
		if refusedAt == 0 && (refusal != nil || strings.Join(lines, "\n") != strings.TrimLeft(file, "\ufeff")) {
			t.Errorf("%q is read as %q, %v", file, lines, refusal)
		}
		if refusedAt > 0 && (lines != nil || len(refusal) != 1 || refusal[0].Line != refusedAt || Refusal(refusal) == nil) {
			t.Errorf("%q: %v, want a refusal of line %d", file, refusal, refusedAt)
		}
	}
}
