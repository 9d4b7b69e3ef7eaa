// Package atomicfile replaces files in one step: a reader sees the old text or the new
// one, never a part. What [Write] writes survives the end of a program, not of the
// machine: it does not wait for the disk. [Durable] does. [Lock] keeps two programs
// from reading, changing and writing the same file at once.
package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Write replaces a file, or makes it, readable for all.
func Write(file string, b []byte) error {
	f, err := os.CreateTemp(filepath.Dir(file), "."+filepath.Base(file)+".")
	if err != nil {
		return err
	}
	_, err = f.Write(b)
	if err = errors.Join(err, f.Chmod(0o644), f.Close()); err == nil {
		err = os.Rename(f.Name(), file)
	}
	if err != nil {
		_ = os.Remove(f.Name())
	}
	return err
}

// Durable replaces a file, or makes it, with the mode given; it is on the disk when
// this returns.
func Durable(path string, data []byte, mode fs.FileMode) error {
	return durable(path, data, mode, os.Rename)
}

// Once returns what a file holds, which is made, as [Durable] does, if it is not there:
// of several programs that do so at once all get the same.
func Once(path string, mode fs.FileMode, fresh func() ([]byte, error)) ([]byte, error) {
	b, err := os.ReadFile(path)
	if !errors.Is(err, fs.ErrNotExist) {
		return b, err
	}
	if b, err = fresh(); err != nil {
		return nil, err
	}
	if err := durable(path, b, mode, os.Link); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	return os.ReadFile(path)
}

// durable writes a file beside the path and puts it there by place.
func durable(path string, data []byte, mode fs.FileMode, place func(from, to string) error) error {
	f, err := os.CreateTemp(filepath.Dir(path), ".new-*")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	defer f.Close()
	if _, err := f.Write(data); err != nil {
		return err
	}
	if err := errors.Join(f.Chmod(mode), f.Sync()); err != nil {
		return err
	}
	if err := place(f.Name(), path); err != nil {
		return err
	}
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	defer dir.Close()
	return dir.Sync()
}
