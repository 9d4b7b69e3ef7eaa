package halog

import (
	"strings"
	"testing"
)

func TestLinesArePlain(t *testing.T) {
	const hostile, shown = "a\x1b[2J\nb\u009b\u202e\xffc", "a [2J b   c"
	r := Record{Entity: hostile, Text: hostile}
	for _, line := range []string{r.File(), r.Syslog("n1"), r.message()} {
		if strings.Count(line, shown) != 2 {
			t.Errorf("%q", line)
		}
	}
}
