// Package boltfile opens bbolt databases that may be damaged.
//
// bbolt verifies only its meta pages. Other damage makes it loop, exhaust memory, or
// panic in a goroutine of its own, so the pages are verified before bbolt sees them.
package boltfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime/debug"

	bolt "go.etcd.io/bbolt"
	"golang.org/x/sys/unix"
)

// ErrDamaged indicates a file whose content cannot be trusted.
var ErrDamaged = errors.New("the file is damaged")

// Open is [bolt.Open] with mode 0600. For a damaged file the error wraps ErrDamaged.
func Open(path string, options *bolt.Options) (db *bolt.DB, err error) {
	err = Guard(func() error {
		if err := verifyFile(path); err != nil {
			return err
		}
		db, err = bolt.Open(path, 0o600, options)
		return err
	})
	return db, err
}

// Guard runs f and turns a panic, or a fault in a mapped file, into ErrDamaged.
func Guard(f func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil {
			err = damaged("%v", p)
		}
	}()
	return f()
}

func damaged(format string, a ...any) error {
	return fmt.Errorf("%w (%s)", ErrDamaged, fmt.Sprintf(format, a...))
}

func verifyFile(path string) error {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer f.Close()
	if unix.Flock(int(f.Fd()), unix.LOCK_SH|unix.LOCK_NB) == unix.EWOULDBLOCK {
		return nil // it is being written; bbolt reports that
	}
	defer unix.Flock(int(f.Fd()), unix.LOCK_UN) // a forked child may share the descriptor
	st, err := f.Stat()
	if err != nil {
		return err
	}
	if st.Size() == 0 {
		return damaged("it is empty")
	}
	data, err := unix.Mmap(int(f.Fd()), 0, int(st.Size()), unix.PROT_READ, unix.MAP_SHARED)
	if err != nil {
		return err
	}
	defer unix.Munmap(data)
	return verify(data)
}
