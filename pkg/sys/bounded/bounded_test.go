package bounded

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/iotest"
)

func TestReaderEndsWithAnError(t *testing.T) {
	for size, want := range map[int]error{9: nil, 10: nil, 11: ErrTooLarge, 5000: ErrTooLarge} {
		b, err := io.ReadAll(Reader(iotest.DataErrReader(strings.NewReader(strings.Repeat("x", size))), "input", 10))
		if !errors.Is(err, want) || len(b) != min(size, 10) {
			t.Errorf("of %d bytes: %d, %v", size, len(b), err)
		}
	}
}

func TestFilesWithoutEnd(t *testing.T) {
	dir := t.TempDir()
	fifo, sparse := filepath.Join(dir, "fifo"), filepath.Join(dir, "sparse")
	if err := errors.Join(syscall.Mkfifo(fifo, 0o600), os.WriteFile(sparse, nil, 0o600), os.Truncate(sparse, 1<<34)); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]error{fifo: ErrNotRegular, "/dev/zero": ErrNotRegular, dir: syscall.EISDIR, sparse: ErrTooLarge, os.DevNull: nil, dir + "/none": os.ErrNotExist} {
		if _, err := ReadFile(path, Config); !errors.Is(err, want) {
			t.Errorf("%s: %v", path, err)
		}
	}
	if _, err := ReadArgument("/dev/zero", Config); !errors.Is(err, ErrTooLarge) {
		t.Error(err)
	}
	go os.WriteFile(fifo, []byte("piped"), 0)
	if b, err := ReadArgument(fifo, Config); string(b) != "piped" {
		t.Errorf("%q, %v", b, err)
	}
}

func TestBufferKeepsTheBeginning(t *testing.T) {
	b := Buffer{Limit: 4}
	for _, part := range []string{"abc", "def", "ghi"} {
		if n, err := io.WriteString(&b, part); n != len(part) || err != nil {
			t.Fatal(n, err)
		}
	}
	if b.String() != "abcd" || !b.Cut {
		t.Errorf("%+v", b)
	}
}

func TestFullLogIsMovedAsideOnce(t *testing.T) {
	dir := t.TempDir()
	log := filepath.Join(dir, "ha-log")
	if err := errors.Join(os.WriteFile(log, nil, 0o640), os.WriteFile(log+".1", []byte("logrotate's"), 0o640)); err != nil {
		t.Fatal(err)
	}
	const writers = 8
	for range 3 {
		if err := os.Truncate(log, LogSize); err != nil {
			t.Fatal(err)
		}
		var wg sync.WaitGroup
		for range writers {
			wg.Go(func() {
				if err := AppendLog(log, []byte("x")); err != nil {
					t.Error(err)
				}
			})
		}
		wg.Wait()
		now, err1 := os.Stat(log)
		old, err2 := os.Stat(log + OldSuffix)
		if err := errors.Join(err1, err2); err != nil {
			t.Fatal(err)
		}
		if now.Size() != writers || old.Size() != LogSize || now.Mode() != old.Mode() {
			t.Fatalf("the log has %d bytes and mode %v, the old one %d and %v", now.Size(), now.Mode(), old.Size(), old.Mode())
		}
	}
	all, _ := os.ReadDir(dir)
	if theirs, _ := os.ReadFile(log + ".1"); len(all) != 3 || string(theirs) != "logrotate's" {
		t.Errorf("%v, %q", all, theirs)
	}
}
