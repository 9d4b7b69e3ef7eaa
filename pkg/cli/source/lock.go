package source

import (
	"os"

	"github.com/quorate/quorate/pkg/sys/atomicfile"
)

// lock keeps other commands from changing a file. Standard input and pipes need no lock.
// unlock can be called after an error too.
func lock(path string) (unlock func(), err error) {
	if fi, err := os.Stat(path); path == "-" || err == nil && !fi.Mode().IsRegular() {
		return func() {}, nil
	}
	if unlock, err = atomicfile.Lock(path); err != nil {
		return func() {}, err
	}
	return unlock, nil
}

// settled reads a file that another command may be overwriting in place, and if one was,
// reads it again under the lock. A query does not begin with the lock, because it needs
// no right to write.
func settled(path string, read func() (*Document, error)) (*Document, error) {
	before, statErr := os.Stat(path)
	doc, err := read()
	if statErr != nil || path == "-" || !before.Mode().IsRegular() {
		return doc, err
	}
	_, notSaving := os.Lstat(path + ".new") // cib.SaveFile keeps it while it overwrites
	after, statErr := os.Stat(path)
	changed := statErr == nil && (after.Size() != before.Size() || !after.ModTime().Equal(before.ModTime()))
	if !changed && (err == nil || notSaving != nil) {
		return doc, err
	}
	unlock, _ := lock(path) // without it the second reading is as good as the first
	defer unlock()
	return read()
}
