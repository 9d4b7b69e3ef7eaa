package crmreport

import (
	"bufio"
	"compress/bzip2"
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/sys/plain"
)

// maxLog is how many bytes of one log are taken, from the start of the period.
const maxLog = 64 << 20

// generations are the files of a log, oldest first, as far as they may hold
// something of the period: those that were put aside have a suffix.
func generations(path string, p period) []string {
	list, _ := filepath.Glob(escape(path) + ".*")
	dated, _ := filepath.Glob(escape(path) + "-*")
	type file struct {
		name string
		mod  time.Time
	}
	var files []file
	for _, n := range append(append(list, dated...), path) {
		look := os.Lstat // a link beside a log is none that was put aside
		if n == path {
			look = os.Stat
		}
		st, err := look(n)
		if err == nil && st.Mode().IsRegular() && !st.ModTime().Before(p.from) {
			files = append(files, file{n, st.ModTime()})
		}
	}
	slices.SortStableFunc(files, func(a, b file) int { return a.mod.Compare(b.mod) })
	var out []string
	for _, f := range files {
		out = append(out, f.name)
	}
	return out
}

// logDir is where the logs of a node are.
const logDir = "/var/log"

// isLog tells whether a file is below logDir, in truth and by its name.
func isLog(path string) bool {
	below := func(dir, path string) bool {
		rel, err := filepath.Rel(dir, path)
		return err == nil && rel != "." && filepath.IsLocal(rel)
	}
	if !below(logDir, path) { // whether there is such a file elsewhere is not told either
		return false
	}
	dir, err := filepath.EvalSymlinks(logDir)
	if err != nil {
		return false
	}
	real, err := filepath.EvalSymlinks(path)
	return os.IsNotExist(err) || err == nil && below(dir, real)
}

// escape keeps a path from being a pattern.
func escape(path string) string {
	return strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`).Replace(path)
}

// slice writes the lines of a log that are of the period, masked. Lines without a
// time belong to the one before them.
func slice(w io.Writer, path string, p period, m *Masker) (n int, err error) {
	f, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	var r io.Reader = f
	switch filepath.Ext(path) {
	case ".gz":
		if r, err = gzip.NewReader(f); err != nil {
			return 0, fmt.Errorf("%s: %w", path, err)
		}
	case ".bz2":
		r = bzip2.NewReader(f)
	case ".xz", ".zst":
		return 0, fmt.Errorf("%s: logs packed with %s are not read here; unpack it and name it with -l", path, filepath.Ext(path)[1:])
	}
	inside := false
	return lines(w, r, path, m, func(line string) bool {
		if t, ok := lineTime(line, p.to); ok {
			inside = p.has(t)
		}
		return inside
	})
}

// maxLine is how many bytes of one line are taken. A log that was cut while its writer
// had it open begins with a hole, which is one line of any length.
const maxLine = 1 << 16

// readLine returns the next line, or the beginning of a longer one than the buffer holds.
func readLine(in *bufio.Reader) (string, error) {
	b, err := in.ReadSlice('\n')
	line := string(b)
	if err == bufio.ErrBufferFull {
		line += "\n"
	}
	for err == bufio.ErrBufferFull {
		_, err = in.ReadSlice('\n')
	}
	return line, err
}

// lines writes the lines that are wanted, masked, up to maxLog.
func lines(w io.Writer, r io.Reader, from string, m *Masker, wanted func(string) bool) (n int, err error) {
	in := bufio.NewReaderSize(r, maxLine)
	for written := 0; ; {
		line, rerr := readLine(in)
		if line != "" && wanted(line) {
			if written += len(line); written > maxLog {
				return n, fmt.Errorf("%s has more than %d MB of the period: the rest is left out", from, maxLog>>20)
			}
			if _, err := io.WriteString(w, m.Text(plain.Text(line))); err != nil {
				return n, err
			}
			n++
		}
		if rerr == io.EOF {
			return n, nil
		}
		if rerr != nil {
			return n, fmt.Errorf("%s: %w", from, rerr)
		}
	}
}

// suspicious returns the lines of a file that match one of the patterns.
func suspicious(r io.Reader, patterns []*regexp.Regexp) (out []string, err error) {
	in := bufio.NewReaderSize(r, maxLine)
	for {
		line, err := readLine(in)
		if slices.ContainsFunc(patterns, func(p *regexp.Regexp) bool { return p.MatchString(line) }) {
			out = append(out, strings.TrimRight(line, "\n"))
		}
		if err == io.EOF {
			return out, nil
		}
		if err != nil {
			return out, err
		}
	}
}
