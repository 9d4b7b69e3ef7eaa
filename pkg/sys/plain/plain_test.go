package plain

import (
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

func TestLine(t *testing.T) {
	for text, want := range map[string]string{
		"a\x1b[2Jb\a":            "a [2Jb ",
		"a\r\nb\tc\x00\x7f":      "a  b c  ",
		"a\u009bb\x9bc\xff":      "a b c ",
		"a\u202eb\u2066c\u2028d": "a b c d",
		"größe 日本 …":             "größe 日本 …",
	} {
		if got := Line(text); got != want {
			t.Errorf("%q becomes %q, not %q", text, got, want)
		}
	}
}

// FuzzWriter: how the text is divided into writes neither lets anything through nor breaks a character.
func FuzzWriter(f *testing.F) {
	f.Add("ö\u202e日\u009b\U0001F600\ta\n", uint8(0))
	f.Add("\xe2\x80\x1b\xae\xc2", uint8(1))
	f.Fuzz(func(t *testing.T, text string, size uint8) {
		var b strings.Builder
		w := Writer(&b)
		for rest := text; rest != ""; {
			n := min(len(rest), int(size)+1)
			if written, err := w.Write([]byte(rest[:n])); written != n || err != nil {
				t.Fatal(written, err)
			}
			rest = rest[n:]
		}
		got := b.String()
		harmful := func(r rune) bool {
			return unicode.IsControl(r) && r != '\n' && r != '\t' || unicode.Is(unicode.Bidi_Control, r)
		}
		if !utf8.ValidString(got) || strings.ContainsFunc(got, harmful) || utf8.ValidString(text) && got != Text(text) {
			t.Errorf("%q becomes %q", text, got)
		}
	})
}
