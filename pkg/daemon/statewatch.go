package daemon

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/sys/cadence"
)

// stateLook is the pause between two looks at the state directory.
const stateLook = 2 * time.Second

// stateWatch knows whether the state directory can be written. A member at rest stores nothing,
// so it would otherwise find out at the next change of membership, when it is needed most.
type stateWatch struct {
	fault atomic.Pointer[error]
}

// run has a goroutine of its own, because a broken disk may block it.
func (w *stateWatch) run(ctx context.Context, dir string) {
	for {
		select {
		case <-cadence.Next(stateLook):
			w.fault.Store(new(unwritable(dir)))
		case <-ctx.Done():
			return
		}
	}
}

func (w *stateWatch) findings(node string) finding.List {
	fault := w.fault.Load()
	if fault == nil || *fault == nil {
		return nil
	}
	return finding.List{finding.StateUnwritable.New(node, (*fault).Error())}
}

// unwritable asks the kernel for the right to write, and writes nothing. The flags of the mount are
// not enough: after an error of the disk, ext4 and XFS may keep them and refuse to open files.
func unwritable(dir string) error {
	store := filepath.Join(dir, "cluster.db")
	fd, err := unix.Open(store, unix.O_WRONLY|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err == nil {
		_ = unix.Close(fd)
	} else if refusesWrites(err) {
		return fmt.Errorf("%s: %w", store, err)
	}
	if err := unix.Access(dir, unix.W_OK); refusesWrites(err) {
		return fmt.Errorf("%s: %w", dir, err)
	}
	return nil
}

// refusesWrites tells the errors of a file system from those of this process, such as a lack of descriptors.
func refusesWrites(err error) bool {
	errno, ok := errors.AsType[unix.Errno](err)
	return ok && slices.Contains([]unix.Errno{unix.EROFS, unix.EIO, unix.EUCLEAN, unix.ESTALE, unix.EPERM, unix.EACCES}, errno)
}
