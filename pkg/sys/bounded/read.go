// Package bounded keeps input, the output of programs and log files within a size.
// docs/limits.md lists the limits.
//
// [ReadFile] is for a file that the program finds by itself or that another file names,
// and takes only a regular one. [ReadArgument] is for a file that the user names, which
// may be a pipe and is then waited for.
package bounded

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"
)

// Limits that several packages share.
const (
	// Config is the size in bytes of a configuration file that is not XML.
	Config = 4 << 20
	// State is the size in bytes of a file in which a daemon keeps its state.
	State = 128 << 20
	// Remarks is the number of errors and warnings at which a parser gives up.
	Remarks = 10_000
)

var (
	// ErrTooLarge indicates input beyond its limit.
	ErrTooLarge = errors.New("too large")
	// ErrNotRegular indicates a device or a pipe where a file is expected.
	ErrNotRegular = errors.New("not a regular file")
)

// Open opens a regular file, or /dev/null, for reading. It never waits for the writer
// of a pipe, and looks before it opens because opening a watchdog device arms it.
func Open(path string) (*os.File, error) {
	if fi, err := os.Stat(path); err == nil && fi.IsDir() {
		return nil, &fs.PathError{Op: "read", Path: path, Err: syscall.EISDIR}
	} else if err == nil && !plain(fi) {
		return nil, notRegular(path)
	}
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK|syscall.O_NOCTTY, 0)
	if err != nil {
		return nil, err
	}
	if fi, err := f.Stat(); err != nil || !plain(fi) {
		f.Close()
		return nil, notRegular(path)
	}
	return f, nil
}

func plain(fi fs.FileInfo) bool {
	if fi.Mode().IsRegular() {
		return true
	}
	null, err := os.Stat(os.DevNull)
	return err == nil && os.SameFile(fi, null)
}

func notRegular(path string) error {
	return fmt.Errorf("%s is %w; check the name, or put a file there", path, ErrNotRegular)
}

// ReadFile returns the content of a regular file of at most limit bytes.
func ReadFile(path string, limit int64) ([]byte, error) { return read(Open, path, limit) }

// ReadArgument is [ReadFile] for a name on the command line, which may be a pipe.
func ReadArgument(path string, limit int64) ([]byte, error) { return read(os.Open, path, limit) }

func read(open func(string) (*os.File, error), path string, limit int64) ([]byte, error) {
	f, err := open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if fi, err := f.Stat(); err == nil && fi.Mode().IsRegular() && fi.Size() > limit {
		return nil, tooLarge(path, limit)
	}
	b, err := io.ReadAll(Reader(f, path, limit))
	if err != nil {
		return nil, err
	}
	return b, nil
}

// Reader returns a reader that fails with [ErrTooLarge] beyond limit bytes, where
// [io.LimitReader] would pretend that the input has ended. name is for the error.
func Reader(r io.Reader, name string, limit int64) io.Reader {
	return &reader{r: r, name: name, limit: limit}
}

type reader struct {
	r           io.Reader
	name        string
	limit, read int64
}

func (r *reader) Read(p []byte) (int, error) {
	if r.read > r.limit {
		return 0, tooLarge(r.name, r.limit)
	}
	n, err := r.r.Read(p[:min(int64(len(p)), r.limit+1-r.read)])
	if r.read += int64(n); r.read > r.limit {
		return n - 1, tooLarge(r.name, r.limit)
	}
	return n, err
}

func tooLarge(name string, limit int64) error {
	size := fmt.Sprintf("%d MiB", limit>>20)
	if limit < 1<<20 {
		size = fmt.Sprintf("%d KiB", limit>>10)
	}
	return fmt.Errorf("%s is %w: at most %s are read; check that it is the right one, or shorten it", name, ErrTooLarge, size)
}
