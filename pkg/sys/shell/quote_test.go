package shell

import (
	"os/exec"
	"strings"
	"testing"
)

func FuzzQuote(f *testing.F) {
	for _, text := range []string{"", "/srv/büro", "a b", `it's "x"`, "$HOME `id` \\", "a\nb", "*", "~", "#", "b\xfcro"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if strings.Contains(text, "\x00") || len(text) > 10_000 {
			return
		}
		if out, err := exec.Command("sh", "-c", "printf '[%s]' first "+Quote(text)).Output(); string(out) != "[first]["+text+"]" {
			t.Errorf("%q arrives as %q, %v", text, out, err)
		}
	})
}
