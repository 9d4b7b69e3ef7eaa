package plain

import (
	"io"
	"os"
	"sync"
	"unicode/utf8"

	"golang.org/x/term"
)

// Writer returns a writer that passes [Text] on to w. It is safe for concurrent use.
func Writer(w io.Writer) io.Writer { return &writer{to: w} }

type writer struct {
	to io.Writer
	mu sync.Mutex
	// begun is the beginning of a character whose rest is to come with the next write.
	begun string
}

func (w *writer) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	s := w.begun + string(p)
	end := len(s)
	for i := max(0, end-utf8.UTFMax+1); i < end; i++ {
		if !utf8.FullRuneInString(s[i:]) {
			end = i
		}
	}
	w.begun = s[end:]
	if _, err := io.WriteString(w.to, Text(s[:end])); err != nil {
		return 0, err
	}
	return len(p), nil
}

// Terminal returns the terminal that w writes to, directly or through a [Writer], or nil.
// What is written to the result is not filtered.
func Terminal(w io.Writer) *os.File {
	switch w := w.(type) {
	case *writer:
		return Terminal(w.to)
	case *os.File:
		if term.IsTerminal(int(w.Fd())) {
			return w
		}
	}
	return nil
}
