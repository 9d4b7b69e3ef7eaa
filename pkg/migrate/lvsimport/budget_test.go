package lvsimport

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/quorate/quorate/pkg/sys/bounded"
)

func TestMultiplyingInputIsRefused(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	lines := "$a0=x\n"
	for i := range 12 {
		write(fmt.Sprint("fan", i+1), strings.Repeat(fmt.Sprintf("include fan%d\n", i), 10))
		lines += fmt.Sprintf("$a%d=%sy\n", i+1, strings.Repeat(fmt.Sprintf("$a%d \\\n", i), 10))
		if err := os.Symlink(".", filepath.Join(dir, fmt.Sprint("loop", i))); err != nil {
			t.Fatal(err)
		}
	}
	write("fan0", "")
	if err := syscall.Mkfifo(filepath.Join(dir, "fifo"), 0o600); err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]error{
		"include /dev/zero":       bounded.ErrNotRegular,
		"include fif?":            bounded.ErrNotRegular,
		"include fan12":           bounded.ErrTooLarge,
		"include */*/*/*/*/*/*/x": bounded.ErrTooLarge,
		lines + "$a12":            bounded.ErrTooLarge,
		"$a=" + strings.Repeat("x", 60_000) + "\nk" + strings.Repeat(" $a", 20_000): bounded.ErrTooLarge,
	} {
		file := write("k.conf", text)
		if _, err := Keepalived(file, Host{}); !errors.Is(err, want) || !strings.HasPrefix(err.Error(), file+":") {
			t.Errorf("%.40q: %v", text, err)
		}
	}
}

func FuzzGlob(f *testing.F) {
	for _, seed := range []string{"*", "*.conf", "k?epalived.[a-z]onf", "none", "[", "*/*"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, pattern string) {
		if pattern = filepath.Join("testdata", pattern); strings.Contains(pattern, "..") {
			return
		}
		b := newBudget()
		got, err := b.glob(pattern)
		if want, wantErr := filepath.Glob(pattern); err == nil && wantErr == nil && !slices.Equal(got, want) {
			t.Errorf("%q, not %q", got, want)
		}
	})
}

func FuzzSplit(f *testing.F) {
	for _, seed := range []string{"a b\tc", `a "b c" { # d`, "a\vb", "a 'b' !c"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, line string) {
		line = strings.TrimSpace(line)
		if got, want := split(line), token().FindAllString(withoutComment(line), -1); !slices.Equal(got, want) {
			t.Errorf("%q, not %q", got, want)
		}
	})
}
