package guard

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

func TestInstructionsChangeOnAFullFileSystem(t *testing.T) {
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size=256k,nr_inodes=4"); err != nil {
		t.Skipf("SKIPPED: no file system can be mounted: %v", err)
	}
	t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) })
	path := filepath.Join(dir, keepName)
	var last []byte
	for i, size := range []int{5000, 15000, 10, 20000, 5000, 1 << 20, 100} {
		text := bytes.Repeat([]byte{'a' + byte(i)}, size)
		err := writeKeep(path, text)
		if fits := size < 1<<20; fits != (err == nil) {
			t.Fatalf("%d bytes: %v", size, err)
		} else if fits {
			last = text
		}
		if got, err := readKeep(path); err != nil || !bytes.Equal(got, last) {
			t.Fatalf("after %d bytes: read %d bytes, %v", size, len(got), err)
		}
		if err := os.WriteFile(filepath.Join(dir, "filler"), make([]byte, 1<<20), 0o600); !errors.Is(err, unix.ENOSPC) {
			t.Fatalf("filling: %v", err)
		}
	}
}

func TestInstructionsAreNeverReadTorn(t *testing.T) {
	path := filepath.Join(t.TempDir(), keepName)
	text := func(i byte) []byte { return bytes.Repeat([]byte{'a' + i}, 20000*int(i+1)) }
	if err := writeKeep(path, text(0)); err != nil {
		t.Fatal(err)
	}
	written := make(chan error, 1)
	go func() {
		var err error
		for i := 0; i < 2000 && err == nil; i++ {
			err = writeKeep(path, text(byte(i%3)))
		}
		written <- err
	}()
	for len(written) == 0 {
		if got, err := readKeep(path); err != nil || len(got) == 0 || !bytes.Equal(got, text(got[0]-'a')) {
			t.Errorf("read %d bytes that were never written: %v", len(got), err)
			break
		}
	}
	if err := <-written; err != nil {
		t.Fatal(err)
	}
}
