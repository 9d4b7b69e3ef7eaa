package adminapi

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/sys/atomicfile"
)

// addedFile is in the state directory of a machine that was set up for a running cluster.
const addedFile = "added"

// MarkAdded keeps this machine from founding a second cluster while it hears no member of its own.
func MarkAdded(stateDir string) error {
	if err := os.MkdirAll(stateDir, 0o755); err != nil {
		return err
	}
	return atomicfile.Durable(filepath.Join(stateDir, addedFile), nil, 0o644)
}

// UnmarkAdded undoes [MarkAdded].
func UnmarkAdded(stateDir string) error {
	if err := os.Remove(filepath.Join(stateDir, addedFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// WasAdded reports whether [MarkAdded] may have been called.
func WasAdded(stateDir string) bool {
	_, err := os.Lstat(filepath.Join(stateDir, addedFile))
	return !errors.Is(err, fs.ErrNotExist)
}

// RemovedFile is in the state directory of a machine that knows of its removal, until it is a member again.
const RemovedFile = "removed"

// SetRemoved creates or deletes [RemovedFile].
func SetRemoved(stateDir string, removed bool) error {
	path := filepath.Join(stateDir, RemovedFile)
	if removed {
		return atomicfile.Durable(path, nil, 0o644)
	}
	return os.RemoveAll(path)
}

// WasRemoved reports whether [RemovedFile] is certain to exist.
func WasRemoved(stateDir string) bool {
	_, err := os.Lstat(filepath.Join(stateDir, RemovedFile))
	return err == nil
}

// WarnOfRemovedHalf says what the removal of the absent node of a pair leaves to the administrator.
func WarnOfRemovedHalf(w io.Writer, view ccm.View, removed []string) {
	for _, name := range view.Lost {
		if view.Apart && slices.ContainsFunc(removed, func(r string) bool { return strings.EqualFold(r, name) }) {
			fmt.Fprintf(w, `Warning: %s will not know of its removal, and has a quorum of its own as half of a pair.
Unless fencing was on when it left, it runs the resources a second time if it starts and
hears no member. Erase it, or run there: systemctl disable quorate
`, name)
		}
	}
}
