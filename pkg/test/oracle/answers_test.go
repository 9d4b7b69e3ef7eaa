package oracle_test

import (
	"crypto/sha256"
	"encoding/gob"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
)

// onCopy runs a command line on a fresh copy of a document and returns what is
// compared.
func onCopy(t *testing.T, file string, text []byte, words []string, run func([]string) said) said {
	t.Helper()
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	s := run(words)
	left, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	after := ""
	if string(left) != string(text) {
		after = configuration(t, left)
	}
	return said{s.code, comparable(s.out, file), comparable(s.err, file), after}
}

// configuration prints that of a document.
func configuration(t *testing.T, text []byte) string {
	t.Helper()
	root, err := cib.ParseText(string(text), "file")
	if err != nil {
		t.Fatal(err)
	}
	return string(cib.Print(root.First("configuration")))
}

// same tells whether both did the same. A file that was written again without a
// change of the configuration is as one that was not touched.
func same(t *testing.T, text []byte, a, b said) bool {
	t.Helper()
	if (a.left == "") != (b.left == "") {
		unchanged := configuration(t, text)
		if a.left == "" {
			a.left = unchanged
		} else {
			b.left = unchanged
		}
	}
	return a == b
}

// kept returns what Debian's program does, from QUORATE_ORACLE_CACHE if it was
// asked before.
func kept(t *testing.T, file string, text []byte, words []string) said {
	t.Helper()
	dir := os.Getenv("QUORATE_ORACLE_CACHE")
	if dir == "" {
		return onCopy(t, file, text, words, theirs)
	}
	h := sha256.New()
	h.Write(text)
	fmt.Fprint(h, strings.ReplaceAll(strings.Join(words, "\x00"), file, "FILE"))
	name := filepath.Join(dir, fmt.Sprintf("%x", h.Sum(nil)[:12]))
	type answer struct {
		Code           int
		Out, Err, Left string
	}
	var a answer
	f, err := os.Open(name)
	if err == nil {
		defer f.Close()
		if err := gob.NewDecoder(f).Decode(&a); err != nil {
			t.Fatal(err)
		}
		return said{a.Code, a.Out, a.Err, a.Left}
	}
	if !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	s := onCopy(t, file, text, words, theirs)
	if f, err = os.Create(name); err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if err := gob.NewEncoder(f).Encode(answer{s.code, s.out, s.err, s.left}); err != nil {
		t.Fatal(err)
	}
	return s
}
