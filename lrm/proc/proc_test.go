package proc

import (
	"reflect"
	"strings"
	"testing"
)

func FuzzLines(f *testing.F) {
	f.Add("a\nocf-exit-reason:b\n", 3)
	f.Add(strings.Repeat("x", 3000)+"\ny", 7)
	f.Fuzz(func(t *testing.T, s string, cut int) {
		if cut < 1 || cut > 4096 {
			return
		}
		var whole, parts []string
		w := &Lines{Each: func(l string) { whole = append(whole, l) }}
		_, _ = w.Write([]byte(s))
		w.End()
		p := &Lines{Each: func(l string) { parts = append(parts, l) }}
		for b := []byte(s); len(b) > 0; {
			n := min(cut, len(b))
			_, _ = p.Write(b[:n])
			b = b[n:]
		}
		p.End()
		if !reflect.DeepEqual(whole, parts) {
			t.Errorf("%q cut at %d: %q and %q", s, cut, whole, parts)
		}
		for _, l := range whole {
			if len(l) > lineLimit {
				t.Errorf("a line of %d bytes", len(l))
			}
		}
	})
}
